"""Spark with the S3A file system of Hadoop: Parquet tables in a bucket, and the bucket as a file system."""

import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))

from checks import MIB
from checks import Target
from checks import check
from checks import equal
from checks import main
from checks import true
from pyspark.sql import SparkSession
from pyspark.sql import functions

target = Target("spark")
ROWS = 500_000


class Lake:
    """A Spark session, and the file system of the bucket."""

    def __init__(self):
        jars = os.path.join(os.environ["CONFORMANCE_CLIENTS"], "spark", "jars")
        builder = SparkSession.builder.master("local[2]").appName("conformance")
        for name, value in {
            "spark.jars": ",".join(os.path.join(jars, name) for name in sorted(os.listdir(jars))),
            "spark.ui.enabled": "false",
            "spark.driver.memory": "1g",
            "spark.driver.bindAddress": "127.0.0.1",
            "spark.driver.host": "127.0.0.1",
            "spark.hadoop.fs.s3a.endpoint": target.endpoint,
            "spark.hadoop.fs.s3a.endpoint.region": target.region,
            "spark.hadoop.fs.s3a.access.key": target.access_key,
            "spark.hadoop.fs.s3a.secret.key": target.secret_key,
            "spark.hadoop.fs.s3a.multipart.size": str(5 * MIB),
        }.items():
            builder = builder.config(name, value)
        self.session = builder.getOrCreate()
        self.session.sparkContext.setLogLevel("ERROR")
        self.root = f"s3a://{target.bucket}"
        java = self.session._jvm
        self.path = lambda name: java.org.apache.hadoop.fs.Path(f"{self.root}/{name}")
        settings = self.session._jsc.hadoopConfiguration()
        self.files = java.org.apache.hadoop.fs.FileSystem.get(java.java.net.URI(f"{self.root}/"), settings)

    def rows(self):
        frame = self.session.range(ROWS).withColumn("day", functions.col("id") % 4)
        return frame.withColumn("price", functions.rand(7))

    def read(self, name):
        return self.session.read.parquet(f"{self.root}/{name}")


@check("a partitioned table is written, read and filtered")
def table(lake):
    lake.rows().write.partitionBy("day").parquet(f"{lake.root}/sales")
    equal(lake.read("sales").count(), ROWS, "rows")
    day = lake.read("sales").filter("day = 3").agg(functions.sum("id")).first()[0]
    equal(day, sum(range(3, ROWS, 4)), "the sum of one partition")


@check("rows are appended, and the table is replaced")
def replaced(lake):
    lake.rows().limit(1000).write.mode("append").partitionBy("day").parquet(f"{lake.root}/sales")
    equal(lake.read("sales").count(), ROWS + 1000, "rows")
    lake.rows().limit(10).write.mode("overwrite").parquet(f"{lake.root}/sales")
    equal(lake.read("sales").count(), 10, "rows")


@check("a file larger than a part, and a directory renamed")
def renamed(lake):
    lake.rows().coalesce(1).write.parquet(f"{lake.root}/one")
    true(any(file.getLen() > 5 * MIB for file in lake.files.listStatus(lake.path("one"))), "no large file")
    true(lake.files.rename(lake.path("one"), lake.path("two")), "not renamed")
    true(not lake.files.exists(lake.path("one")), "the old name still exists")
    equal(lake.read("two").count(), ROWS, "rows")


@check("files and directories of the Hadoop file system")
def file_system(lake):
    name = lake.path("made/deep/file")
    stream = lake.files.create(name)
    stream.write(bytearray(b"hello"))
    stream.close()
    equal(lake.files.getFileStatus(name).getLen(), 5, "length")
    true(lake.files.getFileStatus(lake.path("made")).isDirectory(), "no directory")
    true(lake.files.mkdirs(lake.path("empty")), "not created")
    equal(len(lake.files.listStatus(lake.path("empty"))), 0, "entries")
    true(lake.files.delete(lake.path("made"), True), "not deleted")
    true(not lake.files.exists(name), "a file still exists after its directory was deleted")


if __name__ == "__main__":
    import subprocess

    address = ["--endpoint-url", target.endpoint]
    aws = os.path.join(os.environ["CONFORMANCE_CLIENTS"], "python", "bin", "aws")
    subprocess.run([aws, *address, "s3", "mb", f"s3://{target.bucket}"], check=True, stdout=subprocess.DEVNULL)
    lake = Lake()
    try:
        main("spark", lake)
    finally:
        subprocess.run([aws, *address, "s3", "rb", "--force", f"s3://{target.bucket}"], check=False,
                       stdout=subprocess.DEVNULL)
