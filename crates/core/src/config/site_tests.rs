use super::*;

#[test]
fn an_address_cannot_add_a_command_a_header_or_a_recipient() {
    assert!(is_mail_address("li.wei+files@mail.example.cn") && is_mail_address("o'brien@localhost"));
    for text in
        ["", "a", "a@", "@b", "a@b@c", "a b@c", "a@b\r\nBcc: c@d", "a@b>", "a@b,c@d", "a..b@c", "张@c"]
    {
        assert!(!is_mail_address(text), "{text:?}");
    }
}

#[test]
fn a_mail_server_uses_tls_unless_its_scheme_says_otherwise() {
    let parsed = |text: &str| server(&Given::new(vec![text.to_owned()]));
    assert_eq!(parsed("smtp://mail.test"), Some((MailSecurity::StartTls, "mail.test".to_owned(), 587)));
    assert_eq!(parsed("smtps://[::1]"), Some((MailSecurity::Tls, "::1".to_owned(), 465)));
    assert_eq!(parsed("smtp+plain://[::1]:2525/"), Some((MailSecurity::Plain, "::1".to_owned(), 2525)));
    for text in ["mail.test:25", "smtp://", "smtp://user:secret@mail.test:25", "smtp://mail.test:x"] {
        assert_eq!(parsed(text), None, "{text}");
    }
}
