//! Error codes of S3, IAM and STS, with HTTP status and default message
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html>,
//! <https://docs.aws.amazon.com/IAM/latest/APIReference/CommonErrors.html>).

macro_rules! error_codes {
    (@text $code:ident) => { stringify!($code) };
    (@text $code:ident $text:literal) => { $text };
    ($($code:ident $(= $text:literal)? $status:literal $message:literal;)*) => {
        /// An error code of S3, IAM or STS.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
        pub enum ErrorCode {
            $(#[doc = $message] $code,)*
        }

        impl ErrorCode {
            /// All codes, for tests and documentation.
            pub const ALL: &[ErrorCode] = &[$(ErrorCode::$code,)*];

            /// Returns the code in replies.
            pub const fn as_str(self) -> &'static str {
                match self { $(Self::$code => error_codes!(@text $code $($text)?),)* }
            }

            /// Returns the HTTP status of replies with this code.
            pub const fn status(self) -> u16 {
                match self { $(Self::$code => $status,)* }
            }

            /// Returns the default message. Errors can have a more exact one.
            pub const fn message(self) -> &'static str {
                match self { $(Self::$code => $message,)* }
            }
        }
    };
}

error_codes! {
    AccessControlListNotSupported 400 "The bucket does not allow ACLs";
    AccessDenied 403 "Access Denied";
    AccessForbidden 403 "CORSResponse: This CORS request is not allowed. This is usually because the evalution of Origin, request method / Access-Control-Request-Method or Access-Control-Request-Headers are not whitelisted by the resource's CORS spec.";
    AuthorizationHeaderMalformed 400 "The authorization header that you provided is not valid.";
    AuthorizationQueryParametersError 400 "The authorization query parameters that you provided are not valid.";
    BadDigest 400 "The Content-MD5 or checksum value that you specified did not match what the server received.";
    BadRequest 400 "Bad Request";
    BucketAlreadyExists 409 "The requested bucket name is not available. The bucket namespace is shared by all users of the system. Please select a different name and try again.";
    BucketAlreadyOwnedByYou 409 "Your previous request to create the named bucket succeeded and you already own it.";
    BucketNotEmpty 409 "The bucket you tried to delete is not empty";
    ConditionalRequestConflict 409 "A conflicting operation occurred during the request. Please retry.";
    CrossLocationLoggingProhibitted 403 "Cross S3 location logging not allowed. ";
    DeleteConflict 409 "The request was rejected because it attempted to delete a resource that has attached subordinate entities.";
    EntityAlreadyExists 409 "The request was rejected because it attempted to create a resource that already exists.";
    EntityTooLarge 400 "Your proposed upload exceeds the maximum allowed object size.";
    EntityTooSmall 400 "Your proposed upload is smaller than the minimum allowed size";
    ExpiredToken 400 "The provided token has expired.";
    ExpiredTokenException 400 "The web identity token that was passed has expired.";
    IDPCommunicationError 400 "The identity provider could not be reached to verify the token.";
    IDPRejectedClaim 403 "The identity provider reported that authentication failed, or a claim in the token is not accepted.";
    IllegalVersioningConfigurationException 400 "The Versioning element must be specified";
    IdMismatch 400 "Document ID does not match the specified configuration ID.";
    IllegalLocationConstraintException 400 "The unspecified location constraint is incompatible for the region specific endpoint this request was sent to.";
    IncompleteBody 400 "You did not provide the number of bytes specified by the Content-Length HTTP header";
    IncorrectNumberOfFilesInPostRequest 400 "POST requires exactly one file upload per request.";
    InsufficientStorage 507 "The server does not have enough free disk space for this object. Reads and deletes still work; writes work again as soon as space is free.";
    InternalError 500 "We encountered an internal error. Please try again.";
    InvalidAccessKeyId 403 "The AWS access key Id you provided does not exist in our records.";
    InvalidArgument 400 "Invalid Argument";
    InvalidBucketAclWithBlockPublicAccessError 400 "Bucket cannot have public ACLs set with BlockPublicAccess enabled";
    InvalidBucketAclWithObjectOwnership 400 "Bucket cannot have ACLs set with ObjectOwnership's BucketOwnerEnforced setting";
    InvalidBucketState 409 "The request is not valid for the current state of the bucket.";
    InvalidBucketName 400 "The specified bucket is not valid.";
    InvalidChunkSizeError 403 "Only the last chunk is allowed to have a size less than 8192 bytes";
    InvalidDigest 400 "The Content-MD5 or checksum value that you specified is not valid.";
    InvalidEncryptionAlgorithmError 400 "The encryption request you specified is not valid. The valid value is AES256.";
    InvalidIdentityToken 400 "The web identity token that was passed could not be validated.";
    InvalidInput 400 "An invalid or out-of-range value was supplied for an input parameter.";
    InvalidLocationConstraint 400 "The specified location-constraint is not valid";
    InvalidObjectState 403 "The operation is not valid for the current state of the object.";
    InvalidPart 400 "One or more of the specified parts could not be found. The part might not have been uploaded, or the specified entity tag might not have matched the part's entity tag.";
    InvalidPartNumber 416 "The requested partnumber is not satisfiable";
    InvalidPartOrder 400 "The list of parts was not in ascending order. The parts list must be specified in order by part number.";
    InvalidPolicyDocument 400 "The content of the form does not meet the conditions specified in the policy document.";
    InvalidRange 416 "The requested range is not satisfiable";
    InvalidRequest 400 "Invalid Request";
    InvalidRetentionPeriod 400 "The retention period must be a positive number of days or years.";
    InvalidStorageClass 400 "The storage class you specified is not valid";
    InvalidS3DestinationBucket 400 "Invalid bucket ARN.";
    InvalidTag 400 "The tag provided was not a valid tag. This error can occur if the tag did not pass input validation.";
    InvalidTargetBucketForLogging 400 "The target bucket for logging does not exist";
    InvalidToken 400 "The provided token is malformed or otherwise not valid.";
    InvalidURI 400 "Couldn't parse the specified URI.";
    InvalidUserType 400 "Only users can change their own password. A root user signs in with an access key.";
    InvalidWriteOffset 400 "The write offset value that you specified does not match the current object size.";
    KeyTooLongError 400 "Your key is too long";
    KMSNotFoundException = "KMS.NotFoundException" 400 "The key service has no such key.";
    LimitExceeded 409 "The request was rejected because it attempted to create resources beyond the current limits.";
    LoopDetected 508 "This server, or the old server of its import, has itself an old server to read from. Check import.source on both.";
    MalformedACLError 400 "The ACL that you provided was not well formed or did not validate against our published schema.";
    MalformedPolicy 400 "The policy is not valid.";
    MalformedPolicyDocument 400 "The request was rejected because the policy document was malformed.";
    MalformedPOSTRequest 400 "The body of your POST request is not well-formed multipart/form-data.";
    MalformedTrailerError 400 "The request contained trailing data that was not well-formed or did not conform to our published schema.";
    MalformedXML 400 "The XML you provided was not well-formed or did not validate against our published schema";
    MaxPostPreDataLengthExceededError 400 "Your POST request fields preceding the upload file were too large.";
    MetadataTooLarge 400 "Your metadata headers exceed the maximum allowed metadata size";
    MethodNotAllowed 405 "The specified method is not allowed against this resource.";
    MissingAction 400 "The request is missing an action or a required parameter.";
    MissingAuthenticationToken 403 "Request is missing Authentication Token";
    MissingContentLength 411 "You must provide the Content-Length HTTP header.";
    MissingRequestBodyError 400 "Request body is empty.";
    MissingSecurityHeader 400 "Your request was missing a required header";
    NoSuchBucket 404 "The specified bucket does not exist";
    NoSuchBucketPolicy 404 "The bucket policy does not exist";
    NoSuchCORSConfiguration 404 "The CORS configuration does not exist";
    NoSuchConfiguration 404 "The specified configuration does not exist.";
    NoSuchEntity 404 "The request was rejected because it referenced a resource entity that does not exist.";
    NoSuchKey 404 "The specified key does not exist.";
    NoSuchLifecycleConfiguration 404 "The lifecycle configuration does not exist";
    NoSuchObjectLockConfiguration 404 "The specified object does not have a ObjectLock configuration";
    NoSuchPublicAccessBlockConfiguration 404 "The public access block configuration was not found";
    NoSuchTagSet 404 "The TagSet does not exist";
    NoSuchUpload 404 "The specified multipart upload does not exist. The upload ID might be invalid, or the multipart upload might have been aborted or completed.";
    NoSuchVersion 404 "The specified version does not exist.";
    NoSuchWebsiteConfiguration 404 "The specified bucket does not have a website configuration";
    NotImplemented 501 "A header or query you provided implies functionality that is not implemented.";
    NotModified 304 "Not Modified";
    ObjectLockConfigurationNotFoundError 404 "Object Lock configuration does not exist for this bucket";
    OwnershipControlsNotFoundError 404 "The bucket ownership controls were not found";
    PackedPolicyTooLarge 400 "The session policies and session tags do not fit into a session token.";
    PasswordPolicyViolation 400 "The provided password does not meet the password policy of the account.";
    PasswordResetRequired 403 "Choose a new password.";
    PermanentRedirect 301 "The bucket you are attempting to access must be addressed using the specified endpoint.";
    PreconditionFailed 412 "At least one of the pre-conditions you specified did not hold";
    QuotaExceeded 403 "The request exceeds the quota that the operator has set for the bucket.";
    RestoreAlreadyInProgress 409 "Object restore is already in progress";
    ReplicationConfigurationNotFoundError 404 "The replication configuration was not found";
    RequestHeaderSectionTooLarge 400 "Your request header section exceeds the maximum allowed request header section size.";
    RequestTimeTooSkewed 403 "The difference between the request time and the server's time is too large.";
    RequestTimeout 400 "Your socket connection to the server was not read from or written to within the timeout period.";
    ServerSideEncryptionConfigurationNotFoundError 404 "The server side encryption configuration was not found";
    ServiceUnavailable 503 "Service is unable to handle request.";
    SignatureDoesNotMatch 403 "The request signature we calculated does not match the signature you provided. Check your key and signing method.";
    SlowDown 503 "Please reduce your request rate.";
    TooManyConfigurations 400 "You are attempting to create a new configuration but have already reached the limit.";
    TooManyParts 400 "You have attempted to create more parts than allowed";
    UnexpectedContent 400 "This request contains unsupported content.";
    UnresolvableGrantByEmailAddress 400 "The email address that you provided does not match any account on record.";
    ValidationError 400 "The input fails to satisfy the constraints specified by an AWS service.";
    XAmzContentChecksumMismatch 400 "The provided 'x-amz-checksum' header does not match what was computed.";
    XAmzContentSHA256Mismatch 400 "The provided 'x-amz-content-sha256' header does not match what was computed.";

    // SelectObjectContent.
    AmbiguousFieldName 400 "The field name matches to multiple fields in the file. Check the SQL expression and the file, and try again.";
    Busy 503 "The service is unavailable. Try again later.";
    CSVEscapingRecordDelimiter 400 "A quoted record delimiter was found in the file. To allow quoted record delimiters, set AllowQuotedRecordDelimiter to 'TRUE'.";
    CSVParsingError 400 "An error occurred while parsing the CSV file. Check the file and try again.";
    CastFailed 400 "An attempt to convert from one data type to another using CAST failed in the SQL expression.";
    EvaluatorBindingDoesNotExist 400 "A column name or a path provided does not exist in the SQL expression.";
    EvaluatorInvalidArguments 400 "There is an incorrect number of arguments in the function call in the SQL expression.";
    EvaluatorInvalidTimestampFormatPattern 400 "The timestamp format string in the SQL expression is not valid.";
    EvaluatorUnterminatedTimestampFormatPatternToken 400 "The timestamp format pattern contains an unterminated token in the SQL expression.";
    ExpressionTooLong 400 "The SQL expression is too long. The maximum byte-length for an SQL expression is 256 KB.";
    IllegalSqlFunctionArgument 400 "An illegal argument was used in the SQL function.";
    IncorrectSqlFunctionArgumentType 400 "An incorrect argument type was specified in a function call in the SQL expression.";
    IntegerOverflow 400 "An integer overflow or underflow occurred in the SQL expression.";
    InvalidColumnIndex 400 "The column index in the SQL expression is not valid.";
    InvalidCompressionFormat 400 "The file is not in a supported compression format. Only GZIP and BZIP2 are supported.";
    InvalidDataSource 400 "The data source type is not valid. Only CSV, JSON, and Parquet are supported.";
    InvalidDataType 400 "The SQL expression contains a data type that is not valid.";
    InvalidExpressionType 400 "The ExpressionType value is not valid. Only SQL expressions are supported.";
    InvalidFileHeaderInfo 400 "The FileHeaderInfo value is not valid. Only NONE, USE, and IGNORE are supported.";
    InvalidJsonType 400 "The JsonType value is not valid. Only DOCUMENT and LINES are supported.";
    InvalidKeyPath 400 "The key path in the SQL expression is not valid.";
    InvalidQuoteFields 400 "The QuoteFields value is not valid. Only ALWAYS and ASNEEDED are supported.";
    InvalidRequestParameter 400 "The value of a parameter in the SelectRequest element is not valid. Check the service API documentation and try again.";
    InvalidScanRange 400 "The provided scan range is not valid.";
    InvalidTextEncoding 400 "The encoding type is not valid. Only UTF-8 encoding is supported.";
    JSONParsingError 400 "An error occurred while parsing the JSON file. Check the file and try again.";
    LexerInvalidChar 400 "The SQL expression contains a character that is not valid.";
    LexerInvalidIONLiteral 400 "The SQL expression contains a literal of Ion that is not valid.";
    LexerInvalidLiteral 400 "The SQL expression contains a literal that is not valid.";
    LikeInvalidInputs 400 "The argument given to the LIKE clause in the SQL expression is not valid.";
    MaxOperatorsExceeded 400 "Failed to parse SQL expression, try reducing complexity. For example, reduce number of operators used.";
    MissingHeaders 400 "Some headers in the query are missing from the file. Check the file and try again.";
    MissingRequiredParameter 400 "The SelectRequest entity is missing a required parameter. Check the service documentation and try again.";
    ObjectSerializationConflict 400 "InputSerialization specifies more than one format (CSV, JSON, or Parquet), or OutputSerialization specifies more than one format (CSV or JSON). You can specify only one format for each.";
    OverMaxParquetBlockSize 400 "The Parquet file is above the max row group size.";
    OverMaxRecordSize 400 "The length of a record in the input or result is greater than the maxCharsPerRecord limit of 1 MB.";
    ParquetParsingError 400 "An error occurred while parsing the Parquet file. Check the file and try again.";
    ParquetUnsupportedCompressionCodec 400 "The specified Parquet compression codec is not supported.";
    ParseAsteriskIsNotAloneInSelectList 400 "Other expressions are not allowed in the SELECT list when * is used without dot notation in the SQL expression.";
    ParseExpectedDatePart 400 "The expected date part in the SQL expression was not found.";
    ParseInvalidPathComponent 400 "The SQL expression contains a path component that is not valid.";
    ParseNonUnaryAgregateFunctionCall 400 "Only one argument is supported for aggregate functions in the SQL expression.";
    ParseSelectMissingFrom 400 "The SQL expression contains a missing FROM after the SELECT list.";
    ParseUnexpectedToken 400 "The SQL expression contains an unexpected token.";
    ParseUnsupportedAlias 400 "The SQL expression contains an unsupported use of ALIAS.";
    ParseUnsupportedCallWithStar 400 "Only COUNT with (*) as a parameter is supported in the SQL expression.";
    ParseUnsupportedSyntax 400 "The SQL expression contains unsupported syntax.";
    TruncatedInput 400 "Object decompression failed. Check that the object is properly compressed using the format specified in the request.";
    UnsupportedFunction 400 "S3 encountered an unsupported SQL function.";
    UnsupportedScanRangeInput 400 "Scan range queries are not supported on this type of object.";
    UnsupportedSqlStructure 400 "S3 encountered an unsupported SQL structure. Check the SQL Reference.";
    ValueParseFailure 400 "A timestamp parse failure occurred in the SQL expression.";
}
