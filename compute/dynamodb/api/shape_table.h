// The members of each operation's request, which shapes.h checks.
#pragma once

namespace hexad::dynamodb {

// One shape per line. A member's shape has the member's name, unless one follows a colon. "!" marks a
// required member, and "+" takes those of another struct. A bound of "*" is none.
inline constexpr char kShapeTable[] = R"(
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
UnitLimit integer -1 *
OnDemandThroughput struct MaxReadRequestUnits:UnitLimit MaxWriteRequestUnits:UnitLimit
WarmThroughput struct ReadUnitsPerSecond:Positive WriteUnitsPerSecond:Positive
Capacity struct ProvisionedThroughput OnDemandThroughput WarmThroughput
NamedIndex struct !IndexName:Name
IndexThroughput struct +NamedIndex +Capacity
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
Billing struct BillingMode +Capacity TableClass
Settings struct +Billing StreamSpecification SSESpecification DeletionProtectionEnabled:Bool
Indexes struct LocalSecondaryIndexes GlobalSecondaryIndexes
MultiRegionConsistency enum EVENTUAL STRONG
CreateTable struct !TableName !AttributeDefinitions !KeySchema +Settings +Indexes Tags
TableChanges struct +Settings GlobalSecondaryIndexUpdates MultiRegionConsistency
UpdateTable struct !TableName AttributeDefinitions +TableChanges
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
ShardFilterType enum CHILD_SHARDS
ShardFilter struct Type:ShardFilterType ShardId
DescribeStream struct !StreamArn Limit:UpTo100 ExclusiveStartShardId:ShardId ShardFilter
GetShardIterator struct !StreamArn !ShardId !ShardIteratorType SequenceNumber
GetRecords struct !ShardIterator Limit:UpTo1000

Statement text 1 8192
Parameters list 1 * Value
OneStatement struct !Statement Parameters ReturnValuesOnConditionCheckFailure
BatchStatement struct +OneStatement ConsistentRead:Bool
NextToken text 1 32768
ExecuteStatement struct +BatchStatement NextToken Limit:Positive ReturnConsumedCapacity
Statements list 1 25 BatchStatement
BatchExecuteStatement struct !Statements ReturnConsumedCapacity
TransactStatements list 1 100 OneStatement
ExecuteTransaction struct !TransactStatements ClientRequestToken ReturnConsumedCapacity

ContributorInsightsAction enum ENABLE DISABLE
DescribeContributorInsights struct !TableName IndexName:Name
ContributorInsightsMode enum ACCESSED_AND_THROTTLED_KEYS THROTTLED_KEYS
Insights struct !ContributorInsightsAction ContributorInsightsMode
UpdateContributorInsights struct +DescribeContributorInsights +Insights
MaxResults integer 0 100
ListContributorInsights struct TableName NextToken:Text MaxResults

Time integer 0 *
BackupArn text 37 1024
BackupType enum USER SYSTEM AWS_BACKUP ALL
CreateBackup struct !TableName !BackupName:Name
DescribeBackup struct !BackupArn
DeleteBackup struct !BackupArn
Period struct TimeRangeLowerBound:Time TimeRangeUpperBound:Time
ListBackups struct TableName Limit:UpTo100 +Period ExclusiveStartBackupArn:BackupArn BackupType
LocalSecondaryIndexOverride list 0 5 LocalIndex
GlobalSecondaryIndexOverride list 0 20 GlobalIndex
IndexOverrides struct LocalSecondaryIndexOverride GlobalSecondaryIndexOverride
Overrides struct BillingModeOverride:BillingMode ProvisionedThroughputOverride:ProvisionedThroughput
MoreOverrides struct SSESpecificationOverride:SSESpecification OnDemandThroughputOverride:OnDemandThroughput
Restore struct !TargetTableName:Name +IndexOverrides +Overrides +MoreOverrides
RestoreTableFromBackup struct +Restore !BackupArn
RestorePoint struct RestoreDateTime:Time UseLatestRestorableTime:Bool
SourceTableArn text 1 1024
RestoreTableToPointInTime struct +Restore +RestorePoint SourceTableName:Name SourceTableArn
DescribeContinuousBackups struct !TableName
RecoveryPeriodInDays integer 1 35
PointInTimeRecoverySpecification struct !PointInTimeRecoveryEnabled:Bool RecoveryPeriodInDays
UpdateContinuousBackups struct !TableName !PointInTimeRecoverySpecification

DescribeLimits struct
DescribeKinesisStreamingDestination struct !TableName
GetResourcePolicy struct !ResourceArn

Exact integer 0 9000000000000000
HexadDescribeHotKeys struct TableName:Name Limit:UpTo1000
HexadUpdateThrottling struct !Enabled:Bool
HexadBeginImport struct +CreateTable !TableName:Name !Source:Name
Lines list 0 512 PutRequest
HexadImportItems struct !TableName:Name !Source:Name !Offset:Exact !Items:Lines Abandon:Bool
HexadListPairings struct
Regions list 0 7 Name
HexadSetPeers struct !TableName:Name !Region:Name !Before:Regions !After:Regions Seed:Name
HexadReadChanges struct !TableName:Name !Source:Name !Reader:Name !After:Exact CopyFrom:Text
Change struct !Item Deleted:Bool Number:Exact Time:Exact Origin:Name Hops:Exact
Changes list 0 512 Change
FeedHead struct !Last:Exact !Clock:Exact !OwnStamp:Exact !Confirmed:Exact !Forgotten:Exact
Stamp struct !Origin:Name !Time:Exact
Seen list 0 7 Stamp
HexadApplyChanges struct +HexadReadChanges +FeedHead Seen !Changes End:Exact
)";

}  // namespace hexad::dynamodb
