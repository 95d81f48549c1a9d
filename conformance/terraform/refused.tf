# Resources that are not supported, with the reason. Each must fail with status 501 and the name of the operation.

resource "aws_s3_bucket" "plain" {
  bucket = "${var.prefix}-refused"
}

resource "aws_iam_user" "plain" {
  name = "${var.prefix}-refused"
}

# Buckets have one access point, the server.
resource "aws_s3_access_point" "refused" {
  bucket = aws_s3_bucket.plain.id
  name   = "point"
}

resource "aws_s3control_access_grants_instance" "refused" {
}

resource "aws_iam_virtual_mfa_device" "refused" {
  virtual_mfa_device_name = "${var.prefix}-mfa"
}

# There is no page for signing in, whose address would contain the alias.
resource "aws_iam_account_alias" "refused" {
  account_alias = "${var.prefix}-alias"
}

# There are no other AWS services that could assume a role or use a certificate.
resource "aws_iam_instance_profile" "refused" {
  name = "${var.prefix}-profile"
}

resource "aws_iam_service_linked_role" "refused" {
  aws_service_name = "autoscaling.amazonaws.com"
}

resource "aws_iam_service_specific_credential" "refused" {
  service_name = "codecommit.amazonaws.com"
  user_name    = aws_iam_user.plain.name
}

resource "aws_iam_server_certificate" "refused" {
  name             = "${var.prefix}-certificate"
  certificate_body = "certificate"
  private_key      = "key"
}

resource "aws_iam_signing_certificate" "refused" {
  user_name        = aws_iam_user.plain.name
  certificate_body = "certificate"
}

resource "aws_iam_user_ssh_key" "refused" {
  username   = aws_iam_user.plain.name
  encoding   = "SSH"
  public_key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIA== nobody"
}

# Of identity providers, only those with OpenID Connect are supported.
resource "aws_iam_saml_provider" "refused" {
  name                   = "${var.prefix}-saml"
  saml_metadata_document = "<EntityDescriptor>${join("", [for _ in range(100) : "0123456789"])}</EntityDescriptor>"
}

# There are no organizations, and one endpoint for session tokens.
resource "aws_iam_organizations_features" "refused" {
  enabled_features = ["RootSessions"]
}

resource "aws_iam_security_token_service_preferences" "refused" {
  global_endpoint_token_version = "v2Token"
}
