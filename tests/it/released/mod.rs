//! Promises to the users of a released version: its data stays readable, and its commands, settings and APIs stay.
//!
//! `tests/fixtures/released` has a directory for each release, and a README.md that describes how to add one.

mod accounts;
pub mod admin;
mod aws_answers;
mod candidates;
mod data;
mod engines;
mod format_2;
mod format_4;
mod imported;
mod kinds;
mod migrations;
mod people;
mod program;
mod queues;
mod recoding;
mod recovery;
mod rows;
mod sites;
mod surface;
mod tokens;
mod unfinished;
