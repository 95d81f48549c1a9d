//! Assertions about types, for the lists of released items. None of these functions is ever run.
//!
//! An ordinary call or assignment coerces: it accepts `&Vec<u8>` for `&[u8]`, and would hide such a change. These
//! functions infer a type first, and compare it afterwards.

use std::marker::PhantomData;

/// An inferred type. The pointer makes it invariant.
pub struct Type<T>(PhantomData<*mut T>);

/// Holds if `Self` and `T` are the same type.
pub trait Same<T> {}

impl<T> Same<T> for T {}

impl<T> Type<T> {
    /// Compiles if the type is `Expected`.
    pub fn is<Expected>(self)
    where
        T: Same<Expected>,
    {
    }
}

/// A function whose parameters have the types in the tuple `Arguments`.
pub trait Function<Arguments> {
    /// Return type.
    type Output;
}

/// Implements [`Function`] for this number of parameters, and for all lower numbers.
macro_rules! functions {
    ($($first:ident $($rest:ident)*)?) => {
        impl<Item: FnOnce($($first, $($rest),*)?) -> R, R, $($first, $($rest),*)?> Function<($($first, $($rest),*)?)> for Item {
            type Output = R;
        }
        $(functions!($($rest)*);)?
    };
}

functions!(A B C D E F G H I J);

/// Stands for a value of any type.
pub const fn any<T>() -> T {
    unreachable!()
}

/// Stands for a call whose arguments have exactly the types of the parameters. The arguments come first: if
/// the compiler knew the function already, it would coerce them.
pub fn call<Arguments, F: Function<Arguments>>(_: Arguments, _: F) -> F::Output {
    any()
}

/// Returns the type of a value.
pub fn of<T>(_: T) -> Type<T> {
    any()
}

/// Returns the type of a future's output.
pub fn output<F: Future>(_: F) -> Type<F::Output> {
    any()
}

/// Returns the type of an iterator's items.
pub fn item<I: Iterator>(_: I) -> Type<I::Item> {
    any()
}

/// Compiles if the value is `Send`.
pub fn send(_: impl Send) {}
