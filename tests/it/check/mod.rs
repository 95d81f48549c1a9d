//! `holdall check`: it finds each type of damage, and rebuilds lost metadata.

mod command;
mod damage;
mod deployment;
mod growth;
mod many_keys;
mod packs;
mod rebuild;
mod replicas;
mod scale;
