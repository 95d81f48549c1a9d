//! Public items of a released library keep their paths. The test is the compilation of this file.
//!
//! `library.txt` of a release imports every item, and names every method, constant, field and variant. It
//! does not compare signatures. `tests/fixtures/released/library.py` writes it.
#![allow(unused, deprecated, unreachable_patterns, clippy::all, reason = "the code is never run")]

/// Names methods and constants of a type without generic parameters.
macro_rules! members {
    ($owner:ty: $($name:ident)*) => {
        const _: () = {
            fn f() {
                $(let _ = <$owner>::$name;)*
            }
        };
    };
}

/// Stands for an argument of any type.
fn any<T>() -> T {
    unreachable!()
}

mod ebf53def {
    use super::any;

    include!("../fixtures/released/ebf53def/library.txt");
}
