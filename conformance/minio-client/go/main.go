// Calls of minio-go for libraries.py, which runs each on Holdall and on MinIO.
//
//	conformance-minio-go                              prints the cases and the methods of the client
//	conformance-minio-go CASE ADDRESS KEY SECRET NAME  runs a case on the bucket NAME, and prints its result or its error
package main

import (
	"context"
	"encoding/json"
	"os"
	"reflect"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// call is a case. Its name begins with the methods that it tries. kind is the kind of bucket that it needs.
type call struct {
	name, kind string
	run        func() (any, error)
}

var (
	ctx    context.Context
	client *minio.Client
	bucket string
)

func main() {
	print := json.NewEncoder(os.Stdout).Encode
	if len(os.Args) == 1 {
		kinds, methods := map[string]string{}, []string{}
		for _, each := range calls {
			kinds[each.name] = each.kind
		}
		for index := range reflect.TypeOf(client).NumMethod() {
			methods = append(methods, reflect.TypeOf(client).Method(index).Name)
		}
		print(map[string]any{"cases": kinds, "methods": methods})
		return
	}
	var cancel context.CancelFunc
	ctx, cancel = context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	keys := credentials.NewStaticV4(os.Args[3], os.Args[4], "")
	client, bucket = must(minio.New(os.Args[2], &minio.Options{Creds: keys, Secure: true, TrailingHeaders: true})), os.Args[5]
	for _, each := range calls {
		if each.name == os.Args[1] {
			if result, err := each.run(); err != nil {
				print(map[string]any{"error": err.Error()})
			} else {
				print(map[string]any{"result": result})
			}
		}
	}
}

// must ends the program if the preparation of a case has failed.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
