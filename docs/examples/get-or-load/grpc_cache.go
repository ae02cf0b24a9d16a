// Package grpccache implements get-or-load over gRPC. Package cachev1 is generated from
// proto/cache/v1/cache.proto.
//
//	conn, err := grpccache.Connect(nodes, "cache.internal", "ca.pem", token)
//	cache := cachev1.NewCacheServiceClient(conn)
//	user, err := grpccache.GetOrLoad(ctx, cache, "user:42", []string{"org:7"}, readUser)
package grpccache

import (
	"context"
	_ "embed"
	"errors"
	"log"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	_ "google.golang.org/grpc/health" // Enables healthCheckConfig.
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"

	cachev1 "holdfast/cache/v1"
)

//go:embed service-config.json
var serviceConfig string

// ErrNotFound is what a loader returns if there is no such row. That result is cached too.
var ErrNotFound = errors.New("not found")

type bearer string

func (bearer) RequireTransportSecurity() bool { return true }

func (token bearer) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{"authorization": "Bearer " + string(token)}, nil
}

// Connect returns a connection that balances over healthy nodes, reconnects and retries.
func Connect(nodes []string, serverName, caFile, token string) (*grpc.ClientConn, error) {
	tls, err := credentials.NewClientTLSFromFile(caFile, serverName)
	if err != nil {
		return nil, err
	}
	var state resolver.State
	for _, node := range nodes {
		state.Addresses = append(state.Addresses, resolver.Address{Addr: node})
	}
	list := manual.NewBuilderWithScheme("holdfast")
	list.InitialState(state)
	return grpc.Dial("holdfast:///"+serverName, grpc.WithResolvers(list),
		grpc.WithTransportCredentials(tls), grpc.WithPerRPCCredentials(bearer(strings.TrimSpace(token))),
		grpc.WithDefaultServiceConfig(serviceConfig),
		// A frozen node fails no health check. Only unanswered pings take it out of use.
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 2 * time.Second}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(16<<20)))
}

// Bounded is an option of GetOrLoad that lets a replica in this region serve a hit.
func Bounded(get *cachev1.GetRequest) { get.ReadMode = cachev1.ReadMode_BOUNDED }

// GetOrLoad returns the cached value, or that of load.
func GetOrLoad(ctx context.Context, cache cachev1.CacheServiceClient, key string, tags []string,
	load func(context.Context) ([]byte, error), options ...func(*cachev1.GetRequest)) ([]byte, error) {
	get := &cachev1.GetRequest{
		Namespace: "default", Key: []byte(key), Lease: cachev1.GetRequest_IF_MISS, WaitMs: 5000,
	}
	for _, option := range options {
		option(get)
	}
	// The timeout outlasts the lease of a loader that has crashed.
	getCtx, cancelGet := context.WithTimeout(ctx, 15*time.Second)
	defer cancelGet()
	found, err := cache.Get(getCtx, get)
	for err == nil && found.Status == cachev1.GetResponse_LOADING {
		time.Sleep(20 * time.Millisecond)
		found, err = cache.Get(getCtx, get)
	}
	switch {
	case err != nil:
		return nil, err
	case found.Status == cachev1.GetResponse_NEGATIVE:
		return nil, ErrNotFound
	case found.Lease == nil && found.Status == cachev1.GetResponse_MISS:
		return load(ctx)
	case found.Lease == nil:
		return found.Value, nil
	}

	value, err := load(ctx)
	fill := &cachev1.FillRequest{
		Namespace: get.Namespace, Key: get.Key, Token: found.Lease.Token, Tags: tags,
	}
	switch {
	case err == nil:
		fill.Loaded = &cachev1.FillRequest_Value{Value: value}
		fill.Ttl = &cachev1.FillRequest_TtlMs{TtlMs: 600_000}
	case errors.Is(err, ErrNotFound):
		fill.Loaded = &cachev1.FillRequest_NotFound{NotFound: true}
	default:
		fill.Loaded = &cachev1.FillRequest_Failed{Failed: true}
		if found.Status == cachev1.GetResponse_HIT {
			// An early refresh has failed, but the cached value is still fresh.
			value, err = found.Value, nil
		}
	}
	// Other callers wait for the fill, so it is sent even if ctx was cancelled.
	fillCtx, cancelFill := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancelFill()
	if _, err := cache.Fill(fillCtx, fill); err != nil {
		log.Printf("%q was not cached: %v", key, err)
		// End the lease, so that other callers need not wait.
		fill.Loaded, fill.Unused, fill.Tags = &cachev1.FillRequest_Failed{Failed: true}, true, nil
		_, _ = cache.Fill(fillCtx, fill)
	}
	return value, err
}
