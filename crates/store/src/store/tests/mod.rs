#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
//! Tests of the store with real files and a real RocksDB, with one volume and with several.

mod binding;
mod buckets;
pub(crate) mod compression;
mod events;
mod faults;
mod labels;
mod listing;
mod membership;
mod memory;
mod multipart;
mod names;
mod objects;
mod part_scrub;
mod races;
mod repair;
mod replication;
mod shards;
mod shared_mode;
mod space;
mod versions;
mod volumes;

use std::convert::Infallible;
use std::path::PathBuf;
use std::sync::Arc;
use std::task::Context;
use std::task::Poll;

use bytes::Bytes;

use super::fixture::*;
use super::*;
use crate::base::BlobId;
use crate::base::BucketId;
use crate::base::DeploymentId;
use crate::base::Timestamp;
use crate::base::VolumeId;
use crate::meta;
use crate::meta::Durability;
use crate::meta::records;
use crate::meta::records::ObjectHead;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::sys::clock::SystemClock;
use crate::sys::disk::RealDisk;
use crate::sys::entropy::seeded;
use crate::sys::metrics::Metrics;
use crate::volume::Volume;
use crate::volume::VolumeIdentity;
