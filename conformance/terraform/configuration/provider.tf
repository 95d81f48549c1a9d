terraform {
  required_providers {
    aws = { source = "hashicorp/aws" }
  }
}

variable "endpoint" { type = string }
variable "region" { type = string }

variable "prefix" {
  type        = string
  description = "Begins the names of everything that is created."
}

variable "changed" {
  type        = bool
  default     = false
  description = "Changes the settings of most resources, all of them in place."
}

provider "aws" {
  region                      = var.region
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  skip_region_validation      = true

  endpoints {
    iam       = var.endpoint
    s3        = var.endpoint
    s3control = var.endpoint
    sts       = var.endpoint
  }

  default_tags {
    tags = { managed-by = "terraform" }
  }
}
