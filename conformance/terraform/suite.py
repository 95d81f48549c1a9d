"""Terraform with the AWS provider: every resource of S3 and IAM that Holdall supports, from creation to removal.

`configuration/` contains these resources, and `refused.tf` those that are not supported. The provider is read from a filesystem mirror: TERRAFORM_MIRROR, or a
directory where Terraform itself looks for one, or one below /opt. Nothing is downloaded.
"""

import json
import os
import re
import shutil
import sys
import uuid
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))

import boto3
import botocore.config
from botocore.exceptions import ClientError
from checks import Command
from checks import Skipped
from checks import Target
from checks import check
from checks import equal
from checks import main
from checks import true
from gateway import Gateway

target = Target("terraform")
CONFIGURATION = sorted((HERE / "configuration").glob("*.tf"))

# Import has no way to read these arguments: they only exist in Terraform, or are never returned.
NOT_IMPORTED = {"acl", "checksum_algorithm", "content", "content_base64", "force_destroy", "force_detach_policies", "source"}

# Most resources are imported by their `id`. The provider cannot import the types with `None`.
IMPORT_ID = {
    "aws_iam_group_membership": None,
    "aws_iam_group_policies_exclusive": "{group_name}",
    "aws_iam_group_policy_attachment": "{group}/{policy_arn}",
    "aws_iam_group_policy_attachments_exclusive": "{group_name}",
    "aws_iam_policy_attachment": None,
    "aws_iam_role_policies_exclusive": "{role_name}",
    "aws_iam_role_policy_attachment": "{role}/{policy_arn}",
    "aws_iam_user_group_membership": "{user}/{groups[0]}",
    "aws_iam_user_policies_exclusive": "{user_name}",
    "aws_iam_user_policy_attachment": "{user}/{policy_arn}",
    "aws_iam_user_policy_attachments_exclusive": "{user_name}",
    "aws_s3_bucket_object": "{bucket}/{key}",
    "aws_s3_object": "{bucket}/{key}",
    "aws_s3_object_copy": None,
}


def mirror():
    """Returns a directory with the AWS provider, in the layout of `terraform providers mirror`."""
    data = Path(os.environ.get("XDG_DATA_HOME") or Path.home() / ".local/share")
    usual = [Path.home() / ".terraform.d/plugins", data / "terraform/plugins",
             Path("/usr/local/share/terraform/plugins"), Path("/usr/share/terraform/plugins"), *Path("/opt").glob("*")]
    given = os.environ.get("TERRAFORM_MIRROR")
    for directory in [Path(given)] if given else usual:
        if (directory / "registry.terraform.io/hashicorp/aws").is_dir():
            return directory
    raise Skipped("the AWS provider is not installed: set TERRAFORM_MIRROR to a filesystem mirror with it")


class Terraform:
    """A working directory with copies of these files."""

    def __init__(self, gateway, prefix, *files):
        if not shutil.which("terraform"):
            raise Skipped("terraform is not installed")
        if target.secure:
            raise Skipped("the gateway of this suite cannot forward requests with TLS")
        self.command = Command("terraform", {
            "AWS_EC2_METADATA_DISABLED": "true", "CHECKPOINT_DISABLE": "1", "TF_IN_AUTOMATION": "1",
            "HTTP_PROXY": gateway.url, "HTTPS_PROXY": gateway.url, "NO_PROXY": "",
            "TF_VAR_endpoint": target.endpoint, "TF_VAR_prefix": prefix, "TF_VAR_region": target.region,
        })
        settings = f'provider_installation {{\n  filesystem_mirror {{\n    path = "{mirror()}"\n  }}\n}}\n'
        self.command.environment["TF_CLI_CONFIG_FILE"] = self.command.file("settings.tfrc", settings.encode())
        self.directory = Path(self.command.path("work"))
        self.directory.mkdir()
        for file in files:
            shutil.copy(file, self.directory)
        self.command.options = [f"-chdir={self.directory}"]

    def init(self):
        self.command("init", "-input=false", "-no-color")
        return self

    def run(self, name, *arguments):
        return self.command(name, "-input=false", "-no-color", *arguments)

    def apply(self, **variables):
        return self.run("apply", "-auto-approve", "-compact-warnings", *_variables(variables))

    def unchanged(self, **variables):
        """Fails with the plan if the resources differ from the configuration."""
        self.run("plan", "-detailed-exitcode", "-compact-warnings", *_variables(variables))

    def errors(self):
        """Applies the configuration, and returns the error message of each resource that failed."""
        lines = self.command.run("apply", "-input=false", "-auto-approve", "-json").stdout.decode().splitlines()
        errors = [one["diagnostic"] for one in map(json.loads, lines) if one["@level"] == "error"]
        return {error.get("address"): f"{error['summary']} {error['detail']}" for error in errors}

    def changes(self, **variables):
        """Returns the planned changes of all resources."""
        self.run("plan", "-out=plan", *_variables(variables))
        return json.loads(self.command("show", "-json", "plan"))["resource_changes"]

    def resources(self):
        """Returns all resources in the state."""
        state = json.loads(self.command("show", "-json"))
        return [one for one in state["values"]["root_module"]["resources"] if one["mode"] == "managed"]


def _variables(variables):
    return [f"-var={name}={json.dumps(value)}" for name, value in variables.items()]


class World:
    def __init__(self):
        self.gateway = Gateway(target.address)
        self.prefix = f"tf{uuid.uuid4().hex[:8]}"
        self.terraform = None
        config = botocore.config.Config(retries={"max_attempts": 1})
        through_gateway = config.merge(botocore.config.Config(proxies={"http": self.gateway.url}))
        self.s3, self.iam, self.sts, self.control = (
            boto3.client(service, endpoint_url=target.endpoint, region_name=target.region, config=settings)
            for service, settings in
            (("s3", config), ("iam", config), ("sts", config), ("s3control", through_gateway))
        )

    def main(self):
        """Returns the directory with all resources, if they were created."""
        if not self.terraform:
            raise Skipped("the resources were not created")
        return self.terraform

    def left(self):
        """Returns the names of everything that still exists."""
        iam = self.iam
        names = [bucket["Name"] for bucket in self.s3.list_buckets()["Buckets"]]
        names += [user["UserName"] for user in iam.list_users()["Users"]]
        names += [group["GroupName"] for group in iam.list_groups()["Groups"]]
        names += [role["RoleName"] for role in iam.list_roles()["Roles"]]
        names += [policy["PolicyName"] for policy in iam.list_policies(Scope="Local")["Policies"]]
        names += [one["Arn"] for one in iam.list_open_id_connect_providers()["OpenIDConnectProviderList"]]
        return [name for name in names if self.prefix in name]


@check("create every resource; then the plan is empty")
def create(world):
    world.terraform = Terraform(world.gateway, world.prefix, *CONFIGURATION).init()
    world.terraform.apply()
    world.terraform.unchanged()


@check("change settings in place; then the plan is empty")
def change(world):
    terraform = world.main()
    true(" 0 destroyed" in terraform.apply(changed=True), "a resource was replaced")
    terraform.unchanged(changed=True)


@check("import every resource; they are as in the configuration")
def imports(world):
    copy = Terraform(world.gateway, world.prefix, *CONFIGURATION).init()
    blocks, expected = [], set()
    for resource in world.main().resources():
        template = IMPORT_ID.get(resource["type"], "{id}")
        if template and resource["name"] != "inline":
            identifier = json.dumps(template.format(**resource["values"]))
            blocks.append(f"import {{\n  to = {resource['address']}\n  id = {identifier}\n}}\n")
            expected.add(resource["address"])
    (copy.directory / "imports.tf").write_text("".join(blocks))
    imported = set()
    for resource in copy.changes(changed=True):
        change = resource["change"]
        if "importing" not in change:
            continue
        imported.add(resource["address"])
        before, after = change["before"], change["after"]
        differing = {name for name in after if after[name] != before.get(name)} - NOT_IMPORTED
        equal(differing, set(), f"different arguments of {resource['address']}")
    equal(imported, expected, "imported resources")


@check("destroy everything; nothing is left")
def destroy(world):
    terraform = world.main()
    true(len(world.left()) > 10, "the resources exist before")
    terraform.run("destroy", "-auto-approve", "-compact-warnings")
    equal(world.left(), [], "what is left")


@check("resources that are not supported fail with status 501 and a reason")
def refused(world):
    terraform = Terraform(world.gateway, world.prefix, HERE / "configuration/provider.tf", HERE / "refused.tf").init()
    declared = re.findall(r'^resource "(\w+)" "refused"', (HERE / "refused.tf").read_text(), re.MULTILINE)
    errors = terraform.errors()
    terraform.run("destroy", "-auto-approve")
    equal(set(errors), {f"{kind}.refused" for kind in declared}, "resources that failed")
    for address, message in errors.items():
        message = " ".join(message.split())
        true("StatusCode: 501" in message and re.search("NotImplemented: .*(not supported|not implemented: )", message),
             f"{address}: {message}")
    equal(world.left(), [], "what is left")


@check("the examples in docs/guides/terraform.md, with the state in a bucket")
def documented(world):
    page = (HERE.parent.parent / "docs/guides/terraform.md").read_text()
    examples = re.findall(r"^    terraform \{\n(?:    .*\n|\n)+", page, re.MULTILINE)
    equal(len(examples), 2, "number of examples")
    terraform = Terraform(world.gateway, world.prefix)
    for number, example in enumerate(examples):
        for written, actual in {
            "http://127.0.0.1:9000": target.endpoint,
            '"photos"\n    }': f'"{world.prefix}-photos"\n    }}',
            '"terraform-state"': f'"{world.prefix}-state"',
        }.items():
            example = example.replace(written, actual)
        (terraform.directory / f"{number}.tf").write_text(example)
    state = f"{world.prefix}-state"
    world.s3.create_bucket(Bucket=state)
    terraform.init()
    terraform.apply()
    terraform.unchanged()
    equal([one["Key"] for one in world.s3.list_objects_v2(Bucket=state)["Contents"]], ["web/terraform.tfstate"], "objects")
    equal(world.s3.get_bucket_versioning(Bucket=f"{world.prefix}-photos")["Status"], "Enabled", "versioning")
    lock = {"Bucket": state, "Key": "web/terraform.tfstate.tflock"}
    world.s3.put_object(**lock, Body=b'{"ID": "another run"}')
    terraform.command.fails("plan", "-input=false", "-no-color", saying="Error acquiring the state lock")
    world.s3.delete_object(**lock)
    terraform.run("destroy", "-auto-approve")
    world.s3.delete_object(Bucket=state, Key="web/terraform.tfstate")
    world.s3.delete_bucket(Bucket=state)
    equal(world.left(), [], "what is left")


@check("S3 Control as providers from 6.23 use it: tags of a bucket")
def tags_of_buckets(world):
    if target.secure:
        raise Skipped("the gateway of this suite cannot forward requests with TLS")
    bucket = f"{world.prefix}-control"
    resource = {"AccountId": world.sts.get_caller_identity()["Account"], "ResourceArn": f"arn:aws:s3:::{bucket}"}
    try:
        world.control.list_tags_for_resource(**resource)
    except ClientError as error:
        equal(error.response["Error"]["Code"], "NoSuchBucket", "error code before the bucket exists")
    else:
        raise AssertionError("a bucket that does not exist has tags")
    world.s3.create_bucket(Bucket=bucket)
    equal(world.control.list_tags_for_resource(**resource)["Tags"], [], "tags of a new bucket")
    tags = [{"Key": "team", "Value": "green"}, {"Key": "with space", "Value": "a+b/c=d@e"}]
    world.control.tag_resource(**resource, Tags=tags)
    equal(world.control.list_tags_for_resource(**resource)["Tags"], tags, "tags")
    world.control.untag_resource(**resource, TagKeys=["with space"])
    equal(world.s3.get_bucket_tagging(Bucket=bucket)["TagSet"], tags[:1], "tags in S3")
    world.s3.delete_bucket(Bucket=bucket)


@check("S3 Control: the public access block of the account")
def access_of_the_account(world):
    if target.secure:
        raise Skipped("the gateway of this suite cannot forward requests with TLS")
    account = {"AccountId": world.sts.get_caller_identity()["Account"]}
    # It would apply to the buckets of other suites as well, so nothing is blocked.
    block = dict.fromkeys(["BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets"], False)
    world.control.put_public_access_block(**account, PublicAccessBlockConfiguration=block)
    equal(world.control.get_public_access_block(**account)["PublicAccessBlockConfiguration"], block, "settings")
    world.control.delete_public_access_block(**account)
    try:
        world.control.get_public_access_block(**account)
    except ClientError as error:
        equal(error.response["Error"]["Code"], "NoSuchPublicAccessBlockConfiguration", "error code")
    else:
        raise AssertionError("the settings were not deleted")


@check("no request for another host")
def other_hosts(world):
    equal(world.gateway.refused, [], "refused requests")


if __name__ == "__main__":
    main("terraform", World())
