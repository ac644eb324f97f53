# For opentofu_test.py, which sets `changed` for the second apply.
terraform {
  required_providers {
    aws = { source = "mirror.test/hashicorp/aws" } # the test links it there
  }
}

variable "url" {}
variable "changed" { default = false }

provider "aws" {
  region                      = "us-east-1"
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  skip_requesting_account_id  = true
  max_retries                 = 1
  endpoints {
    dynamodb = var.url
    kms      = var.url # the provider asks it for the default key
  }
}

resource "aws_dynamodb_table" "orders" {
  name             = "orders"
  billing_mode     = "PAY_PER_REQUEST"
  hash_key         = "customer"
  range_key        = "day"
  stream_enabled   = true
  stream_view_type = var.changed ? "KEYS_ONLY" : "NEW_AND_OLD_IMAGES"
  table_class      = var.changed ? "STANDARD_INFREQUENT_ACCESS" : "STANDARD"
  tags             = var.changed ? { team = "web", stage = "test" } : { team = "shop", old = "yes" }

  dynamic "attribute" {
    for_each = { customer = "S", day = "N", total = "N", state = "S" }
    content {
      name = attribute.key
      type = attribute.value
    }
  }
  local_secondary_index {
    name            = "by_total"
    range_key       = "total"
    projection_type = "KEYS_ONLY"
  }
  global_secondary_index {
    name            = var.changed ? "by_state_and_day" : "by_state"
    hash_key        = "state"
    range_key       = var.changed ? "day" : null
    projection_type = "ALL"
  }
  ttl {
    attribute_name = "expires"
    enabled        = !var.changed
  }
  point_in_time_recovery {
    enabled                 = true
    recovery_period_in_days = var.changed ? 14 : 7
  }
  on_demand_throughput {
    max_read_request_units  = var.changed ? 200 : 100
    max_write_request_units = 50
  }
  server_side_encryption { enabled = var.changed }
}

resource "aws_dynamodb_table" "carts" {
  name           = "carts"
  billing_mode   = var.changed ? "PAY_PER_REQUEST" : "PROVISIONED"
  read_capacity  = var.changed ? null : 5
  write_capacity = var.changed ? null : 5
  hash_key       = "id"

  attribute {
    name = "id"
    type = "S"
  }
  point_in_time_recovery { enabled = var.changed }
}
