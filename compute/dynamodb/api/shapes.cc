#include "compute/dynamodb/api/shapes.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "compute/dynamodb/api/names.h"
#include "compute/dynamodb/values/error.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

// One shape per line. A member's shape has the member's name, unless one follows a colon. "!" marks a
// required member, and "+" takes those of another struct. A bound of "*" is none.
constexpr char kShapeTable[] = R"(
Bool bool
Text text 0 *
Value struct
AttributeName text 0 65535
KeyName text 1 255
Name name 3 255
TableName table 3 255
Positive integer 1 *
UpTo100 integer 1 100
Item map 0 * AttributeName Value
AttributeValueList list 0 * Value
AttributesToGet list 1 * AttributeName
ExpressionAttributeNames map 0 * Text AttributeName
ReturnValues enum NONE ALL_OLD UPDATED_OLD ALL_NEW UPDATED_NEW
ReturnValuesOnConditionCheckFailure enum ALL_OLD NONE
ReturnConsumedCapacity enum INDEXES TOTAL NONE
ReturnItemCollectionMetrics enum SIZE NONE
ConditionalOperator enum AND OR
ComparisonOperator enum EQ NE IN LE LT GE GT BETWEEN NOT_NULL NULL CONTAINS NOT_CONTAINS BEGINS_WITH
Expectation struct Value Exists:Bool ComparisonOperator AttributeValueList
Expected map 0 * AttributeName Expectation
Condition struct !ComparisonOperator AttributeValueList
Conditions map 0 * AttributeName Condition
Action enum ADD PUT DELETE
AttributeUpdate struct Value Action
AttributeUpdates map 0 * AttributeName AttributeUpdate

Reports struct ReturnConsumedCapacity ReturnItemCollectionMetrics
Placeholders struct ExpressionAttributeNames ExpressionAttributeValues:Item
Write struct !TableName +Placeholders ConditionExpression:Text ReturnValuesOnConditionCheckFailure
SingleWrite struct +Write +Reports ReturnValues Expected ConditionalOperator
PutItem struct +SingleWrite !Item
DeleteItem struct +SingleWrite !Key:Item
UpdateItem struct +DeleteItem UpdateExpression:Text AttributeUpdates
Read struct ProjectionExpression:Text ExpressionAttributeNames AttributesToGet ConsistentRead:Bool
Get struct !TableName !Key:Item +Read
GetItem struct +Get ReturnConsumedCapacity
Select enum ALL_ATTRIBUTES ALL_PROJECTED_ATTRIBUTES SPECIFIC_ATTRIBUTES COUNT
Filter struct FilterExpression:Text ExpressionAttributeValues:Item ConditionalOperator
Page struct Select Limit:Positive ExclusiveStartKey:Item ReturnConsumedCapacity
Range struct !TableName IndexName:Name +Read +Filter +Page
KeyCondition struct KeyConditionExpression:Text KeyConditions:Conditions
Query struct +Range +KeyCondition QueryFilter:Conditions ScanIndexForward:Bool
Segment integer 0 999999
TotalSegments integer 1 1000000
Scan struct +Range ScanFilter:Conditions Segment TotalSegments

Keys list 1 100 Item
TableReads struct !Keys +Read
BatchReads map 1 100 TableName TableReads
BatchGetItem struct !RequestItems:BatchReads ReturnConsumedCapacity
PutRequest struct !Item
DeleteRequest struct !Key:Item
WriteRequest struct PutRequest DeleteRequest
TableWrites list 1 25 WriteRequest
BatchWrites map 1 25 TableName TableWrites
BatchWriteItem struct !RequestItems:BatchWrites +Reports
TransactGet struct !Get
TransactGets list 1 100 TransactGet
TransactGetItems struct !TransactItems:TransactGets ReturnConsumedCapacity
Put struct +Write !Item
Delete struct +Write !Key:Item
Update struct +Delete !UpdateExpression:Text
ConditionCheck struct +Delete !ConditionExpression:Text
TransactWrite struct Put Delete Update ConditionCheck
TransactWrites list 1 100 TransactWrite
ClientRequestToken text 1 36
TransactWriteItems struct !TransactItems:TransactWrites ClientRequestToken +Reports

TagKey text 1 128
TagValue text 0 256
Tag struct !Key:TagKey !Value:TagValue
Tags list 0 50 Tag
TagKeys list 0 1000 TagKey
ResourceArn text 1 1283
TagResource struct !ResourceArn !Tags
UntagResource struct !ResourceArn !TagKeys
ListTagsOfResource struct !ResourceArn NextToken:Text

AttributeType enum S N B
AttributeDefinition struct !AttributeName:KeyName !AttributeType
AttributeDefinitions list 0 200 AttributeDefinition
KeyType enum HASH RANGE
KeyElement struct !AttributeName:KeyName !KeyType
KeySchema list 1 2 KeyElement
WideKey list 1 8 KeyElement
ProjectionType enum ALL KEYS_ONLY INCLUDE
NonKeyAttributes list 1 20 KeyName
Projection struct ProjectionType NonKeyAttributes
ProvisionedThroughput struct !ReadCapacityUnits:Positive !WriteCapacityUnits:Positive
NamedIndex struct !IndexName:Name
IndexThroughput struct +NamedIndex ProvisionedThroughput
LocalIndex struct +NamedIndex !KeySchema !Projection
GlobalIndex struct +IndexThroughput !KeySchema:WideKey !Projection
LocalSecondaryIndexes list 1 5 LocalIndex
GlobalSecondaryIndexes list 1 20 GlobalIndex
IndexUpdate struct Create:GlobalIndex Update:IndexThroughput Delete:NamedIndex
GlobalSecondaryIndexUpdates list 0 40 IndexUpdate
BillingMode enum PROVISIONED PAY_PER_REQUEST
TableClass enum STANDARD STANDARD_INFREQUENT_ACCESS
StreamViewType enum NEW_IMAGE OLD_IMAGE NEW_AND_OLD_IMAGES KEYS_ONLY
StreamSpecification struct !StreamEnabled:Bool StreamViewType
SSEType enum AES256 KMS
SSESpecification struct Enabled:Bool SSEType KMSMasterKeyId:Text
Billing struct BillingMode ProvisionedThroughput TableClass
Settings struct +Billing StreamSpecification SSESpecification DeletionProtectionEnabled:Bool
Indexes struct LocalSecondaryIndexes GlobalSecondaryIndexes
CreateTable struct !TableName !AttributeDefinitions !KeySchema +Settings +Indexes Tags
UpdateTable struct !TableName AttributeDefinitions +Settings GlobalSecondaryIndexUpdates
DeleteTable struct !TableName
DescribeTable struct !TableName
ListTables struct ExclusiveStartTableName:Name Limit:UpTo100
TimeToLiveSpecification struct !Enabled:Bool !AttributeName:KeyName
UpdateTimeToLive struct !TableName !TimeToLiveSpecification
DescribeTimeToLive struct !TableName

StreamArn text 37 1024
ShardId text 28 65
SequenceNumber text 21 40
ShardIterator text 1 2048
ShardIteratorType enum TRIM_HORIZON LATEST AT_SEQUENCE_NUMBER AFTER_SEQUENCE_NUMBER
UpTo1000 integer 1 1000
ListStreams struct TableName Limit:UpTo100 ExclusiveStartStreamArn:StreamArn
DescribeStream struct !StreamArn Limit:UpTo100 ExclusiveStartShardId:ShardId
GetShardIterator struct !StreamArn !ShardId !ShardIteratorType SequenceNumber
GetRecords struct !ShardIterator Limit:UpTo1000
)";

struct Shape {
  enum class Kind : uint8_t { kBool, kInteger, kText, kName, kTable, kEnum, kList, kMap, kStruct };
  struct Member {
    std::string name;
    const Shape* shape = nullptr;
    bool is_required = false;
  };

  Kind kind = Kind::kBool;
  int64_t min = 0;
  int64_t max = INT64_MAX;
  std::vector<std::string> choices;
  std::vector<Member> members;  // a list has its element, and a map its key and value
};
using Shapes = std::map<std::string, Shape, std::less<>>;

// In the order of Shape::Kind.
constexpr std::array<std::string_view, 9> kKindNames = {"bool", "integer", "text", "name",  "table",
                                                        "enum", "list",    "map",  "struct"};
constexpr std::array kJsonKinds = {Json::Kind::kBoolean, Json::Kind::kNumber, Json::Kind::kString,
                                   Json::Kind::kString,  Json::Kind::kString, Json::Kind::kString,
                                   Json::Kind::kArray,   Json::Kind::kObject, Json::Kind::kObject};

const Shape& FindShape(const Shapes& shapes, std::string_view name) {
  const auto found = shapes.find(name);
  INVARIANT(found != shapes.end());
  return found->second;
}

void AddMember(const Shapes& shapes, std::string_view word, Shape& shape) {
  const std::string_view text = word.substr(word.find_first_not_of("!+"));
  const Shape& other = FindShape(shapes, text.substr(text.find(':') + 1));
  if (word.starts_with('+')) {
    shape.members.insert(shape.members.end(), other.members.begin(), other.members.end());
  } else {
    shape.members.push_back(
        {std::string(text.substr(0, text.find(':'))), &other, word.starts_with('!')});
  }
}

Shapes ReadShapeTable() {
  Shapes shapes;
  for (const auto line : absl::StrSplit(kShapeTable, '\n', absl::SkipEmpty())) {
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    INVARIANT(!shapes.contains(words[0]));
    Shape& shape = shapes[words[0]];
    shape.kind =
        static_cast<Shape::Kind>(std::ranges::find(kKindNames, words[1]) - kKindNames.begin());
    const bool has_bounds = words.size() > 3 && absl::SimpleAtoi(words[2], &shape.min);
    INVARIANT(!has_bounds || words[3] == "*" || absl::SimpleAtoi(words[3], &shape.max));
    for (size_t i = has_bounds ? 4 : 2; i < words.size(); ++i) {
      shape.kind == Shape::Kind::kEnum ? shape.choices.push_back(words[i])
                                       : AddMember(shapes, words[i], shape);
    }
  }
  return shapes;
}

class ShapeChecker {
 public:
  void Check(const Shape& shape, std::string_view name, Json json) {
    if (!json) return Note(name, " is required");
    if (json.kind() != kJsonKinds[static_cast<size_t>(shape.kind)]) {
      if (wrong_type_.empty()) wrong_type_ = name;
    } else if (json.kind() == Json::Kind::kString) {
      CheckText(shape, name, json.text());
    } else if (shape.kind == Shape::Kind::kInteger) {
      CheckBounds(shape, name, "value", json.integer());
    } else if (shape.kind == Shape::Kind::kStruct) {
      for (const Shape::Member& member : shape.members) {
        if (const Json value = json[member.name]; value || member.is_required)
          Check(*member.shape, member.name, value);
      }
    } else if (CheckBounds(shape, name, "length", static_cast<int64_t>(json.size()))) {
      for (const Json element : json.elements()) Check(*shape.members[0].shape, name, element);
      for (const auto& [key, value] : json.members()) {
        CheckText(*shape.members[0].shape, name, key);
        Check(*shape.members[1].shape, name, value);
      }
    }
  }

  absl::Status Result() const {
    if (!wrong_type_.empty()) return Malformed(wrong_type_, " has the wrong JSON type");
    return violations_.empty() ? absl::OkStatus() : Invalid(absl::StrJoin(violations_, "; "));
  }

 private:
  void Note(const auto&... parts) {
    constexpr size_t kMaxViolations = 10;
    if (violations_.size() < kMaxViolations) violations_.push_back(Concat(parts...));
  }

  bool CheckBounds(const Shape& shape, std::string_view name, std::string_view measure,
                   int64_t value) {
    if (value < shape.min)
      Note("The ", measure, " of ", name, " must be at least ", shape.min, ", not ", value);
    if (value > shape.max)
      Note("The ", measure, " of ", name, " must be at most ", shape.max, ", not ", value);
    return value <= shape.max;
  }

  void CheckText(const Shape& shape, std::string_view name, std::string_view text) {
    if (shape.kind == Shape::Kind::kEnum) {
      if (std::ranges::count(shape.choices, text) == 0)
        Note(name, " must be one of ", absl::StrJoin(shape.choices, ", "), ", not ", Quote(text));
      return;
    }
    if (shape.kind == Shape::Kind::kTable)
      text.remove_prefix(text.size() - TableNameIn(text).size());
    CheckBounds(shape, name, "length",
                std::ranges::count_if(text, [](char byte) { return (byte & 0xC0) != 0x80; }));
    const auto is_allowed = [](uint8_t byte) {
      return absl::ascii_isalnum(byte) || byte == '_' || byte == '.' || byte == '-';
    };
    if (shape.kind != Shape::Kind::kText && !std::ranges::all_of(text, is_allowed)) {
      Note(name, " must match the pattern [a-zA-Z0-9_.-]+, unlike ", Quote(text));
    }
  }

  std::string wrong_type_;
  std::vector<std::string> violations_;
};

}  // namespace

absl::Status CheckShape(std::string_view operation, Json request) {
  static const Shapes kShapes = ReadShapeTable();
  ShapeChecker checker;
  checker.Check(FindShape(kShapes, operation), "The request", request);
  return checker.Result();
}

}  // namespace hexad::dynamodb
