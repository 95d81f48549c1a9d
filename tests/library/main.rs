//! Programs that were written for a released library keep compiling, and keep working.
//!
//! `library.txt` of a release is Rust code that uses every public item, and its compilation is the test. An error in it
//! shows the released path and signature. The list of ebf53def has no signatures. `tests/fixtures/released/library.py`
//! writes the lists. Nothing calls their functions, so the compiler generates no code for them.

mod embedded;
#[allow(dead_code, reason = "only the lists use it, and each needs a part")]
mod signature;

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

#[allow(unused, deprecated, unreachable_patterns, clippy::all, reason = "the code is never run")]
mod release_ebf53def {
    use crate::signature::any;

    include!("../fixtures/released/ebf53def/library.txt");
}

#[allow(unused, deprecated, clippy::all, reason = "the code is never run")]
mod release_803f7a82 {
    use crate::signature::any;
    use crate::signature::call;
    use crate::signature::item;
    use crate::signature::of;
    use crate::signature::output;
    use crate::signature::send;

    include!("../fixtures/released/803f7a82/library.txt");
}
