package main

import (
	"bytes"
	"context"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/cors"
	"github.com/minio/minio-go/v7/pkg/encrypt"
	"github.com/minio/minio-go/v7/pkg/lifecycle"
	"github.com/minio/minio-go/v7/pkg/notification"
	"github.com/minio/minio-go/v7/pkg/policy"
	"github.com/minio/minio-go/v7/pkg/sse"
	"github.com/minio/minio-go/v7/pkg/tags"
)

var (
	governance, days, three = minio.Governance, minio.Days, uint(3)
	soon                    = time.Now().UTC().Truncate(24 * time.Hour).Add(72 * time.Hour)
	holdOn                  = minio.LegalHoldEnabled
	recursive               = minio.ListObjectsOptions{Recursive: true}
	created                 = []string{"s3:ObjectCreated:*"}
	someTags                = must(tags.NewTags(map[string]string{"k": "v"}, true))
)

// all runs steps until one fails, and returns the result of the last.
func all(last func() (any, error), errors ...error) (any, error) {
	for _, err := range errors {
		if err != nil {
			return nil, err
		}
	}
	return last()
}

func nothing() (any, error) { return nil, nil }

func failure[T any](_ T, err error) error { return err }

func put(size int, options minio.PutObjectOptions) func() (any, error) {
	return func() (any, error) {
		info, err := client.PutObject(ctx, bucket, "new", bytes.NewReader(make([]byte, size)), int64(size), options)
		return info.Size, err
	}
}

func get(key string, change func(*minio.GetObjectOptions)) (any, error) {
	var options minio.GetObjectOptions
	change(&options)
	content, err := io.ReadAll(must(client.GetObject(ctx, bucket, key, options)))
	return string(content), err
}

func keys(objects <-chan minio.ObjectInfo) (any, error) {
	found := []any{}
	for object := range objects {
		if object.Err != nil {
			return nil, object.Err
		}
		found = append(found, []any{object.Key, object.Size, object.IsLatest, object.UserMetadata["X-Amz-Meta-Color"], object.UserTags})
	}
	return found, nil
}

func list(options minio.ListObjectsOptions) func() (any, error) {
	return func() (any, error) { return keys(client.ListObjects(ctx, bucket, options)) }
}

func fetch(method string, address *url.URL, header http.Header) int {
	request := must(http.NewRequest(method, address.String(), nil))
	request.Header = header
	return must(http.DefaultClient.Do(request)).StatusCode
}

// hear writes an object again and again until the listener reports it.
func hear(listen func(context.Context) <-chan notification.Info) (any, error) {
	events := listen(ctx)
	for {
		must(put(1, minio.PutObjectOptions{})())
		select {
		case info := <-events:
			if info.Err != nil {
				return nil, info.Err
			}
			return []string{info.Records[0].EventName, info.Records[0].S3.Bucket.Name, info.Records[0].S3.Object.Key}, nil
		case <-time.After(300 * time.Millisecond):
		}
	}
}

func source(key string) minio.CopySrcOptions {
	return minio.CopySrcOptions{Bucket: bucket, Object: key}
}

var calls = slices.Concat(objectCalls, bucketCalls)

var objectCalls = []call{
	{"PutObject", "plain", put(5, minio.PutObjectOptions{
		UserMetadata: map[string]string{"shape": "round"}, UserTags: map[string]string{"k": "v"}, ContentType: "a/b", ContentEncoding: "br",
		ContentDisposition: "inline", ContentLanguage: "de", CacheControl: "no-cache", SendContentMd5: true, StorageClass: "STANDARD"})},
	{"PutObject with parts", "plain", put(11<<20, minio.PutObjectOptions{PartSize: 5 << 20, Checksum: minio.ChecksumFullObjectCRC32})},
	{"PutObject with a lock", "locked", put(5, minio.PutObjectOptions{Mode: governance, RetainUntilDate: soon, LegalHold: holdOn})},
	{"PutObject with SSE-C", "plain", put(5, minio.PutObjectOptions{ServerSideEncryption: must(encrypt.NewSSEC(bytes.Repeat([]byte("k"), 32)))})},
	{"PutObject with SourceMTime", "plain", put(5, minio.PutObjectOptions{Internal: minio.AdvancedPutOptions{SourceMTime: time.Unix(1e9, 0)}})},
	{"PutObject with SourceETag", "plain", put(5, minio.PutObjectOptions{Internal: minio.AdvancedPutOptions{SourceETag: "abc"}})},
	{"PutObject with SourceVersionID", "versioned", put(5, minio.PutObjectOptions{
		Internal: minio.AdvancedPutOptions{SourceVersionID: "7c9e6679-7425-40de-944b-e07fc1f90ae7"}})},
	{"PutObject with ReplicationRequest", "versioned", put(5, minio.PutObjectOptions{Internal: minio.AdvancedPutOptions{ReplicationRequest: true}})},
	{"PutObject with SetMatchETagExcept", "plain", func() (any, error) {
		var options minio.PutObjectOptions
		options.SetMatchETagExcept("*")
		must(put(1, options)())
		return minio.ToErrorResponse(failure(put(2, options)())).Code, nil
	}},
	{"FGetObject FPutObject", "plain", func() (any, error) {
		path := filepath.Join(must(os.MkdirTemp("", "minio-go")), "file")
		defer os.RemoveAll(filepath.Dir(path))
		return all(nothing, client.FGetObject(ctx, bucket, "a.txt", path, minio.GetObjectOptions{}),
			failure(client.FPutObject(ctx, bucket, "new", path, minio.PutObjectOptions{})))
	}},
	{"AppendObject", "plain", func() (any, error) {
		must(put(3, minio.PutObjectOptions{Checksum: minio.ChecksumFullObjectCRC32C})())
		info, err := client.AppendObject(ctx, bucket, "new", strings.NewReader("more"), 4, minio.AppendObjectOptions{})
		return info.Size, err
	}},
	{"PutObjectFanOut", "plain", func() (any, error) {
		request := minio.PutObjectFanOutRequest{Entries: []minio.PutObjectFanOutEntry{{Key: "one"}, {Key: "two"}}}
		return nil, failure(client.PutObjectFanOut(ctx, bucket, strings.NewReader("content"), request))
	}},
	{"PutObjectsSnowball", "plain", func() (any, error) {
		objects := make(chan minio.SnowballObject, 1)
		objects <- minio.SnowballObject{Key: "inner", Size: 1, Content: strings.NewReader("x")}
		close(objects)
		return nil, client.PutObjectsSnowball(ctx, bucket, minio.SnowballOptions{InMemory: true}, objects)
	}},
	{"GetObject", "plain", func() (any, error) {
		return get("a.txt", func(options *minio.GetObjectOptions) { options.SetRange(4, 6) })
	}},
	{"GetObject with x-minio-extract", "zip", func() (any, error) {
		return get("z.zip/inner.txt", func(options *minio.GetObjectOptions) { options.Set("x-minio-extract", "true") })
	}},
	{"StatObject", "plain", func() (any, error) {
		info, err := client.StatObject(ctx, bucket, "a.txt", minio.StatObjectOptions{})
		return []any{info.Size, info.ETag, info.ContentType, info.UserMetadata, info.UserTagCount}, err
	}},
	{"GetObjectAttributes", "plain", func() (any, error) {
		info, err := client.GetObjectAttributes(ctx, bucket, "a.txt", minio.ObjectAttributesOptions{})
		return all(func() (any, error) { return []any{info.ETag, info.ObjectSize, info.StorageClass}, nil }, err)
	}},
	{"GetObjectACL", "plain", func() (any, error) {
		info, err := client.GetObjectACL(ctx, bucket, "a.txt")
		return all(func() (any, error) { return info.Metadata.Get("X-Amz-Acl"), nil }, err)
	}},
	{"PromptObject", "plain", func() (any, error) {
		return nil, failure(client.PromptObject(ctx, bucket, "a.txt", "what?", minio.PromptObjectOptions{LambdaArn: "function"}))
	}},
	{"CopyObject", "plain", func() (any, error) {
		target := minio.CopyDestOptions{Bucket: bucket, Object: "new", ReplaceTags: true, UserTags: map[string]string{"k": "v"}}
		return nil, failure(client.CopyObject(ctx, target, source("a.txt")))
	}},
	{"ComposeObject", "plain", func() (any, error) {
		must(put(5<<20, minio.PutObjectOptions{})())
		return nil, failure(client.ComposeObject(ctx, minio.CopyDestOptions{Bucket: bucket, Object: "both"}, source("new"), source("a.txt")))
	}},
	{"SelectObjectContent", "plain", func() (any, error) {
		options := minio.SelectObjectOptions{Expression: "select s._1 from S3Object s", ExpressionType: minio.QueryExpressionTypeSQL}
		options.InputSerialization.CSV, options.OutputSerialization.CSV = &minio.CSVInputOptions{}, &minio.CSVOutputOptions{}
		results, err := client.SelectObjectContent(ctx, bucket, "dir/b.csv", options)
		return all(func() (any, error) { return io.ReadAll(results) }, err)
	}},
	{"RestoreObject", "plain", func() (any, error) {
		var request minio.RestoreRequest
		request.SetDays(1)
		return minio.ToErrorResponse(client.RestoreObject(ctx, bucket, "a.txt", "", request)).Code, nil
	}},
	{"PutObjectTagging GetObjectTagging RemoveObjectTagging", "plain", func() (any, error) {
		read := func() (any, error) {
			return must(client.GetObjectTagging(ctx, bucket, "dir/b.csv", minio.GetObjectTaggingOptions{})).ToMap(), nil
		}
		return all(read, client.PutObjectTagging(ctx, bucket, "dir/b.csv", someTags, minio.PutObjectTaggingOptions{}),
			client.RemoveObjectTagging(ctx, bucket, "a.txt", minio.RemoveObjectTaggingOptions{}))
	}},
	{"PutObjectLegalHold GetObjectLegalHold", "locked", func() (any, error) {
		read := func() (any, error) {
			return client.GetObjectLegalHold(ctx, bucket, "a.txt", minio.GetObjectLegalHoldOptions{})
		}
		return all(read, client.PutObjectLegalHold(ctx, bucket, "a.txt", minio.PutObjectLegalHoldOptions{Status: &holdOn}))
	}},
	{"PutObjectRetention GetObjectRetention", "locked", func() (any, error) {
		set := client.PutObjectRetention(ctx, bucket, "a.txt", minio.PutObjectRetentionOptions{Mode: &governance, RetainUntilDate: &soon})
		mode, until, err := client.GetObjectRetention(ctx, bucket, "a.txt", "")
		return all(func() (any, error) { return []any{mode, until}, nil }, set, err)
	}},
	{"Presign PresignHeader PresignedGetObject PresignedHeadObject PresignedPutObject PresignedPostPolicy", "plain", func() (any, error) {
		header, policy := http.Header{"X-Amz-Meta-Shape": {"round"}}, minio.NewPostPolicy()
		policy.SetBucket(bucket)
		policy.SetKey("form")
		policy.SetExpires(soon)
		address, fields, err := client.PresignedPostPolicy(ctx, policy)
		return all(func() (any, error) {
			return []int{
				fetch("GET", must(client.PresignedGetObject(ctx, bucket, "a.txt", time.Hour, url.Values{"response-content-type": {"a/b"}})), nil),
				fetch("HEAD", must(client.PresignedHeadObject(ctx, bucket, "a.txt", time.Hour, nil)), nil),
				fetch("PUT", must(client.PresignedPutObject(ctx, bucket, "one", time.Hour)), http.Header{"Content-Type": {"a/b"}}),
				fetch("PUT", must(client.PresignHeader(ctx, "PUT", bucket, "two", time.Hour, nil, header)), header),
				fetch("DELETE", must(client.Presign(ctx, "DELETE", bucket, "a.txt", time.Hour, nil)), nil),
				post(address, fields),
			}, nil
		}, err)
	}},
	{"RemoveObject", "versioned", func() (any, error) {
		return nil, client.RemoveObject(ctx, bucket, "a.txt", minio.RemoveObjectOptions{})
	}},
	{"RemoveObject with ForceDelete", "plain", func() (any, error) {
		return nil, client.RemoveObject(ctx, bucket, "dir", minio.RemoveObjectOptions{ForceDelete: true})
	}},
	{"RemoveObjects", "plain", func() (any, error) {
		return nil, (<-client.RemoveObjects(ctx, bucket, client.ListObjects(ctx, bucket, recursive), minio.RemoveObjectsOptions{})).Err
	}},
	{"RemoveObjectsWithResult", "plain", func() (any, error) {
		names := []string{}
		for result := range client.RemoveObjectsWithResult(ctx, bucket, client.ListObjects(ctx, bucket, recursive), minio.RemoveObjectsOptions{}) {
			names = append(names, must(result.ObjectName, result.Err))
		}
		return names, nil
	}},
	{"RemoveObjectsWithIter ListObjectsIter", "plain", func() (any, error) {
		results, err := client.RemoveObjectsWithIter(ctx, bucket, client.ListObjectsIter(ctx, bucket, recursive), minio.RemoveObjectsOptions{})
		return all(func() (any, error) { return len(slices.Collect(results)), nil }, err)
	}},
	{"ListIncompleteUploads RemoveIncompleteUpload", "plain", func() (any, error) {
		must(minio.Core{Client: client}.NewMultipartUpload(ctx, bucket, "open", minio.PutObjectOptions{}))
		upload := <-client.ListIncompleteUploads(ctx, bucket, "open", true)
		return all(func() (any, error) { return upload.Key, nil }, upload.Err, client.RemoveIncompleteUpload(ctx, bucket, "open"))
	}},
	{"ListObjects", "plain", list(minio.ListObjectsOptions{Recursive: true, MaxKeys: 1, StartAfter: "a.txt"})},
	{"ListObjects with UseV1", "plain", list(minio.ListObjectsOptions{UseV1: true, Prefix: "dir/"})},
	{"ListObjects with WithMetadata", "plain", list(minio.ListObjectsOptions{WithMetadata: true})},
	{"ListObjects with WithVersions", "versioned", list(minio.ListObjectsOptions{WithVersions: true, WithMetadata: true, Recursive: true})},
	{"ListUnsorted", "plain", func() (any, error) {
		keys := []string{}
		for found := range client.ListUnsorted(ctx, bucket, recursive) {
			if found.Err != nil {
				return nil, found.Err
			}
			keys = append(keys, found.Key)
		}
		slices.Sort(keys)
		return keys, nil
	}},
	{"ListenBucketNotification", "plain", func() (any, error) {
		return hear(func(ctx context.Context) <-chan notification.Info {
			return client.ListenBucketNotification(ctx, bucket, "", "", created)
		})
	}},
	{"ListenNotification", "plain", func() (any, error) {
		return hear(func(ctx context.Context) <-chan notification.Info {
			return client.ListenNotification(ctx, "", "", created)
		})
	}},
}

var bucketCalls = []call{
	{"MakeBucket BucketExists GetBucketLocation ListBuckets", "none", func() (any, error) {
		return all(func() (any, error) {
			return []any{must(client.BucketExists(ctx, bucket)), must(client.GetBucketLocation(ctx, bucket)), must(client.ListBuckets(ctx))[0].Name}, nil
		}, client.MakeBucket(ctx, bucket, minio.MakeBucketOptions{ObjectLocking: true}))
	}},
	{"MakeBucket with an existing bucket", "plain", func() (any, error) {
		return minio.ToErrorResponse(client.MakeBucket(ctx, bucket, minio.MakeBucketOptions{})).Code, nil
	}},
	{"MakeBucket with ForceCreate", "plain", func() (any, error) {
		return nil, client.MakeBucket(ctx, bucket, minio.MakeBucketOptions{ForceCreate: true})
	}},
	{"RemoveBucket", "bare", func() (any, error) { return nil, client.RemoveBucket(ctx, bucket) }},
	{"RemoveBucketWithOptions with ForceDelete", "plain", func() (any, error) {
		return nil, client.RemoveBucketWithOptions(ctx, bucket, minio.RemoveBucketOptions{ForceDelete: true})
	}},
	{"EnableVersioning SuspendVersioning GetBucketVersioning", "bare", func() (any, error) {
		return all(func() (any, error) { return must(client.GetBucketVersioning(ctx, bucket)).Status, nil },
			client.EnableVersioning(ctx, bucket), client.SuspendVersioning(ctx, bucket))
	}},
	{"SetBucketVersioning with ExcludedPrefixes", "bare", func() (any, error) {
		excluded := []minio.ExcludedPrefix{{Prefix: "dir/"}}
		return nil, client.SetBucketVersioning(ctx, bucket, minio.BucketVersioningConfiguration{Status: "Enabled", ExcludedPrefixes: excluded})
	}},
	{"SetBucketTagging GetBucketTagging RemoveBucketTagging", "bare", func() (any, error) {
		set := client.SetBucketTagging(ctx, bucket, someTags)
		found, err := client.GetBucketTagging(ctx, bucket)
		return all(func() (any, error) { return found.ToMap(), nil }, set, err, client.RemoveBucketTagging(ctx, bucket))
	}},
	{"SetBucketEncryption GetBucketEncryption RemoveBucketEncryption", "bare", func() (any, error) {
		set := client.SetBucketEncryption(ctx, bucket, sse.NewConfigurationSSES3())
		found, err := client.GetBucketEncryption(ctx, bucket)
		return all(func() (any, error) { return found.Rules, nil }, set, err, client.RemoveBucketEncryption(ctx, bucket))
	}},
	{"SetBucketCors GetBucketCors", "bare", func() (any, error) {
		rules := cors.NewConfig([]cors.Rule{{AllowedMethod: []string{"GET"}, AllowedOrigin: []string{"*"}}})
		return all(func() (any, error) { return client.GetBucketCors(ctx, bucket) }, client.SetBucketCors(ctx, bucket, rules))
	}},
	{"SetBucketPolicy GetBucketPolicy", "bare", func() (any, error) {
		policy := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":["*"]},"Action":["s3:GetObject"],` +
			`"Resource":["arn:aws:s3:::` + bucket + `/*"]}]}`
		return all(func() (any, error) { return client.GetBucketPolicy(ctx, bucket) }, client.SetBucketPolicy(ctx, bucket, policy))
	}},
	{"SetBucketLifecycle GetBucketLifecycle GetBucketLifecycleWithInfo", "bare", func() (any, error) {
		rule := lifecycle.Rule{ID: "old", Status: "Enabled", RuleFilter: lifecycle.Filter{Prefix: "dir/"}, Expiration: lifecycle.Expiration{Days: 9}}
		set := client.SetBucketLifecycle(ctx, bucket, &lifecycle.Configuration{Rules: []lifecycle.Rule{rule}})
		_, _, err := client.GetBucketLifecycleWithInfo(ctx, bucket)
		return all(func() (any, error) { return client.GetBucketLifecycle(ctx, bucket) }, set, err)
	}},
	{"SetBucketNotification GetBucketNotification RemoveAllBucketNotification", "bare", func() (any, error) {
		var rules notification.Configuration
		rule := notification.NewConfig(notification.NewArn("minio", "sqs", "", "hook", "webhook"))
		rule.AddEvents(notification.ObjectCreatedAll)
		rules.AddQueue(rule)
		set := client.SetBucketNotification(ctx, bucket, rules)
		found, err := client.GetBucketNotification(ctx, bucket)
		return all(func() (any, error) { return found.QueueConfigs[0].Events, nil }, set, err, client.RemoveAllBucketNotification(ctx, bucket))
	}},
	{"SetObjectLockConfig SetBucketObjectLockConfig GetObjectLockConfig GetBucketObjectLockConfig", "locked", func() (any, error) {
		first, second := client.SetObjectLockConfig(ctx, bucket, nil, nil, nil), client.SetBucketObjectLockConfig(ctx, bucket, &governance, &three, &days)
		state, _, _, _, third := client.GetObjectLockConfig(ctx, bucket)
		mode, count, unit, err := client.GetBucketObjectLockConfig(ctx, bucket)
		return all(func() (any, error) { return []any{state, mode, count, unit}, nil }, first, second, third, err)
	}},
	{"GetBucketReplication SetBucketReplication RemoveBucketReplication", "replicated", func() (any, error) {
		rules, err := client.GetBucketReplication(ctx, bucket)
		return all(nothing, err, client.SetBucketReplication(ctx, bucket, rules), client.RemoveBucketReplication(ctx, bucket))
	}},
	{"GetBucketReplicationMetrics GetBucketReplicationMetricsV2", "replicated", func() (any, error) {
		return all(nothing, failure(client.GetBucketReplicationMetrics(ctx, bucket)), failure(client.GetBucketReplicationMetricsV2(ctx, bucket)))
	}},
	{"CheckBucketReplication", "replicated", func() (any, error) { return nil, client.CheckBucketReplication(ctx, bucket) }},
	{"ResetBucketReplication", "replicated", func() (any, error) { return nil, failure(client.ResetBucketReplication(ctx, bucket, 0)) }},
	{"ResetBucketReplicationOnTarget", "replicated", func() (any, error) {
		return nil, failure(client.ResetBucketReplicationOnTarget(ctx, bucket, 0, target()))
	}},
	{"GetBucketReplicationResyncStatus", "replicated", func() (any, error) {
		return nil, failure(client.GetBucketReplicationResyncStatus(ctx, bucket, target()))
	}},
	{"CancelBucketReplicationResync", "replicated", func() (any, error) {
		return nil, failure(client.CancelBucketReplicationResync(ctx, bucket, target()))
	}},
	{"SetCannedBucketPolicy", "plain", func() (any, error) {
		set := client.SetCannedBucketPolicy(ctx, bucket, policy.BucketPolicyReadOnly)
		return all(func() (any, error) {
			reply, err := http.Get(client.EndpointURL().JoinPath(bucket, "a.txt").String())
			if err != nil {
				return nil, err
			}
			return reply.StatusCode, client.SetCannedBucketPolicy(ctx, bucket, policy.BucketPolicyNone)
		}, set)
	}},
	{"UpdateObjectEncryption", "plain", func() (any, error) {
		return nil, failure(client.UpdateObjectEncryption(ctx, bucket, "a.txt", minio.UpdateObjectEncryptionOptions{KMSKeyArn: "key"}))
	}},
	{"PutObjectAnnotation", "plain", func() (any, error) {
		return client.PutObjectAnnotation(ctx, bucket, "a.txt", "note", strings.NewReader("text"), minio.PutObjectAnnotationOptions{})
	}},
	{"GetObjectAnnotation", "plain", func() (any, error) {
		return nil, failure(client.GetObjectAnnotation(ctx, bucket, "a.txt", "note", minio.GetObjectAnnotationOptions{}))
	}},
	{"ListObjectAnnotations", "plain", func() (any, error) {
		return client.ListObjectAnnotations(ctx, bucket, "a.txt", minio.ListObjectAnnotationsOptions{})
	}},
	{"RemoveObjectAnnotation", "plain", func() (any, error) {
		return nil, client.RemoveObjectAnnotation(ctx, bucket, "a.txt", "note", minio.RemoveObjectAnnotationOptions{})
	}},
	{"SetBucketQOS", "bare", func() (any, error) { return nil, client.SetBucketQOS(ctx, bucket, minio.NewQOSConfig()) }},
	{"GetBucketQOS", "bare", func() (any, error) { return client.GetBucketQOS(ctx, bucket) }},
	{"GetBucketQOSMetrics", "bare", func() (any, error) { return client.GetBucketQOSMetrics(ctx, bucket, "") }},
	{"PutBucketInventoryConfiguration", "bare", func() (any, error) {
		return nil, client.PutBucketInventoryConfiguration(ctx, bucket, "daily", "apiVersion: v1")
	}},
	{"GetBucketInventoryConfiguration", "bare", func() (any, error) { return client.GetBucketInventoryConfiguration(ctx, bucket, "daily") }},
	{"GetBucketInventoryJobStatus", "bare", func() (any, error) { return client.GetBucketInventoryJobStatus(ctx, bucket, "daily") }},
	{"GenerateInventoryConfigYAML", "bare", func() (any, error) { return client.GenerateInventoryConfigYAML(ctx, bucket, "daily") }},
	{"ListBucketInventoryConfigurations", "bare", func() (any, error) { return client.ListBucketInventoryConfigurations(ctx, bucket, "") }},
	{"ListBucketInventoryConfigurationsIterator", "bare", func() (any, error) {
		for found, err := range client.ListBucketInventoryConfigurationsIterator(ctx, bucket) {
			return found, err
		}
		return nothing()
	}},
	{"DeleteBucketInventoryConfiguration", "bare", func() (any, error) {
		return nil, client.DeleteBucketInventoryConfiguration(ctx, bucket, "daily")
	}},
	{"ListDirectoryBuckets", "bare", func() (any, error) {
		names := []string{}
		for found, err := range must(client.ListDirectoryBuckets(ctx)) {
			if err != nil {
				return nil, err
			}
			names = append(names, found.Name)
		}
		return names, nil
	}},
}

// target returns the ARN of the replication target.
func target() string {
	return must(client.GetBucketReplication(ctx, bucket)).Rules[0].Destination.Bucket
}

func post(address *url.URL, fields map[string]string) int {
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	for name, value := range fields {
		form.WriteField(name, value)
	}
	form.WriteField("file", "content")
	form.Close()
	return must(http.Post(address.String(), form.FormDataContentType(), &body)).StatusCode
}
