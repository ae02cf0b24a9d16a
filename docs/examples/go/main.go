// Writes a value, reads it alone and in a batch, and invalidates it. Package cachev1 is generated
// from proto/cache/v1/cache.proto.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"time"

	"google.golang.org/grpc"

	cachev1 "holdfast/cache/v1"
)

func main() {
	endpoint := flag.String("endpoint", "127.0.0.1:7401", "any node; it forwards requests")
	flag.Parse()
	key, value, tags := []byte(flag.Arg(0)), []byte(flag.Arg(1)), []string{"go"}

	conn := must(grpc.Dial(*endpoint, grpc.WithInsecure()))
	defer conn.Close()
	cache := cachev1.NewCacheServiceClient(conn)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	must(cache.Set(ctx, &cachev1.SetRequest{Namespace: "default", Key: key, Value: value, Tags: tags}))
	get := &cachev1.GetRequest{Namespace: "default", Key: key}
	item := must(cache.Get(ctx, get))
	fmt.Printf("%s, version %d\n", item.Value, item.Version)

	// A batch costs the server far less than one call per key. Each operation can fail on its own.
	keys := [][]byte{key, []byte("absent")}
	batch := &cachev1.BatchRequest{}
	for _, key := range keys {
		get := &cachev1.GetRequest{Namespace: "default", Key: key}
		batch.Items = append(batch.Items, &cachev1.BatchItem{Operation: &cachev1.BatchItem_Get{Get: get}})
	}
	for i, result := range must(cache.Batch(ctx, batch)).Results {
		if failure := result.GetError(); failure != nil {
			log.Fatal(failure.Message)
		}
		fmt.Printf("%s: %s\n", keys[i], result.GetGet().Status)
	}

	// With an explicit scope, an empty list of tags removes nothing.
	must(cache.Invalidate(ctx, &cachev1.InvalidateRequest{
		Namespace: "default",
		Scope:     cachev1.InvalidateRequest_TAGS,
		Tags:      tags,
	}))
	fmt.Println("after invalidation:", must(cache.Get(ctx, get)).Status)
}

func must[T any](result T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return result
}
