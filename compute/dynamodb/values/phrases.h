// The words of AWS's messages that clients read, which makes them protocol. Many failures share the type
// ValidationException, so a program can tell them apart only by their text. Hexad's advice may follow.
#pragma once

#include <string_view>

namespace hexad::dynamodb::phrase {

// ElectroDB and PynamoDB compare the whole message.
inline constexpr std::string_view kConditionFailed = "The conditional request failed";
// awswrangler takes the word from the message's end, and retries with a placeholder.
inline constexpr std::string_view kReservedWord =
    "Attribute name is a reserved keyword; reserved keyword: ";
// Clients of SDKs that drop CancellationReasons read the list of codes that follows.
inline constexpr std::string_view kCancelled =
    "Transaction cancelled, please refer cancellation reasons for specific reasons ";

// The API reference lists these under TransactionCanceledException, for applications to compare. After
// kInvalidPath, for example, they create the map and retry.
inline constexpr std::string_view kInvalidPath =
    "The document path provided in the update expression is invalid for update";
inline constexpr std::string_view kMissingOperand =
    "The provided expression refers to an attribute that does not exist in the item";
inline constexpr std::string_view kWrongOperand =
    "An operand in the update expression has an incorrect data type";
inline constexpr std::string_view kUpdateTooLarge =
    "Item size to update has exceeded the maximum allowed size";
inline constexpr std::string_view kItemTooLarge = "Item size has exceeded the maximum allowed size";
inline constexpr std::string_view kTooDeep = "Nesting Levels have exceeded supported limits";
inline constexpr std::string_view kOverflow =
    "Number overflow. Attempting to store a number with magnitude larger than supported range";
inline constexpr std::string_view kInvalidValue = "One or more parameter values were invalid";

// Applications and test suites that wait for a table, or create it if it is missing.
inline constexpr std::string_view kNotFound = "Requested resource not found";
inline constexpr std::string_view kTableExists = "Table already exists";
inline constexpr std::string_view kWrongKey = "The provided key element does not match the schema";

}  // namespace hexad::dynamodb::phrase
