// Package grpccache is a Holdfast client in one file. Package api is generated from
// proto/cache/v1/cache.proto.
//
//	users, err := grpccache.New(grpccache.Config{
//		Nodes: []string{"cache.internal:7401"}, Namespace: "users",
//		CAFile: "ca.pem", TokenFile: "app.token",
//	})
//	options := grpccache.Options{TTL: 10 * time.Minute, Tags: []string{"org:7"}}
//	user, err := users.GetOrLoad(ctx, "42", options, readUser)
//	err = users.InvalidateTags(context.Background(), "org:7")
package grpccache

import (
	"context"
	cryptorand "crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log"
	"math/rand"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	_ "google.golang.org/grpc/health" // Enables healthCheckConfig.
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	api "holdfast/cache/v1"
)

const (
	callTimeout    = 5 * time.Second        // Includes retries, and outlasts a failover.
	attemptTimeout = 2 * time.Second        // Leaves time to try another node.
	silence        = 800 * time.Millisecond // With nothing served for this long, loads bypass the cache.
	uncachedLoads  = 32                     // Concurrent loads without a lease.
	batchSize      = 1024
	serviceConfig  = `{"loadBalancingConfig": [{"round_robin": {}}],
		"healthCheckConfig": {"serviceName": "cache.v1.CacheService"}}`
)

// Calling the loader would hide these errors, or exceed the origin's limit.
var fatal = map[string]bool{
	"INVALID_ARGUMENT": true, "KEY_TOO_LARGE": true, "UNKNOWN_NAMESPACE": true, "ORIGIN_BUSY": true,
	"UNAUTHENTICATED": true, "PERMISSION_DENIED": true, "LOAD_TIMEOUT": true,
}

// Config describes a client. Without any credential file, it uses plaintext.
type Config struct {
	Nodes       []string // One DNS name for all nodes, or an address for each.
	ServerName  string   // In every node's certificate. Default: a single node's host, or localhost.
	Namespace   string
	LoadTimeout time.Duration // How long a load may take. Default: 10 s.
	Bounded     bool          // Whether replicas may serve hits.

	CAFile, CertFile, KeyFile, TokenFile string // Reread when they change.
}

// Options describe a stored value. A zero duration means the namespace's default.
type Options struct {
	TTL   time.Duration
	Grace time.Duration // For this long after expiry, the value is served while it is reloaded.
	Tags  []string
}

// A Loader reads a value from the database. Nested loads must use its context.
type Loader func(context.Context) ([]byte, error)

// ErrNotFound reports a miss, or a missing row. If a Loader returns it, that is cached too.
var ErrNotFound = errors.New("not found")

// Error is a failed call. If Indeterminate is set, a write may have been applied.
type Error struct {
	Code, Message string
	Indeterminate bool
}

func (e *Error) Error() string { return e.Code + ": " + e.Message }

// Cache is the client of one namespace. It is safe for concurrent use.
type Cache struct {
	config   Config
	id       string
	permits  chan struct{}
	isDown   atomic.Bool
	isClosed atomic.Bool
	servedAt atomic.Pointer[time.Time]

	mutex     sync.Mutex // Guards the fields below.
	conn      *connection
	readAt    time.Time
	lastWrite uint64
	writes    map[uint64]bool
	loads     map[string]*sharedLoad
}

// New returns a client. It fails for a bad configuration, but not if the cache is down.
func New(config Config) (*Cache, error) {
	if config.LoadTimeout == 0 {
		config.LoadTimeout = 10 * time.Second
	}
	id := make([]byte, 16)
	if _, err := cryptorand.Read(id); err != nil {
		return nil, err
	}
	c := &Cache{
		config: config, id: fmt.Sprintf("%x", id), permits: make(chan struct{}, uncachedLoads),
		writes: map[uint64]bool{}, loads: map[string]*sharedLoad{},
	}
	c.servedAt.Store(&time.Time{})
	if err := c.reconnectIfChanged(); err != nil {
		return nil, err
	}
	return c, nil
}

// Close ends the client's connections.
func (c *Cache) Close() error {
	c.isClosed.Store(true)
	return c.connection(0).Close()
}

// Get returns the value, or ErrNotFound.
func (c *Cache) Get(ctx context.Context, key string) ([]byte, error) {
	found := &api.GetResponse{}
	if err := c.call(ctx, "Get", c.getRequest(key), found, false); err != nil {
		return nil, err
	}
	return valueOf(found)
}

// GetMany returns the values of those keys that have one.
func (c *Cache) GetMany(ctx context.Context, keys ...string) (map[string][]byte, error) {
	values := map[string][]byte{}
	return values, inBatches(keys, func(batch []string) error {
		request, response := &api.BatchRequest{}, &api.BatchResponse{}
		for _, key := range batch {
			get := &api.BatchItem_Get{Get: c.getRequest(key)}
			request.Items = append(request.Items, &api.BatchItem{Operation: get})
		}
		if err := c.call(ctx, "Batch", request, response, false); err != nil {
			return err
		}
		for i, result := range response.Results {
			value, err := valueOf(result.GetGet())
			if result.GetError() != nil {
				value, err = c.Get(ctx, batch[i])
			}
			if err == nil {
				values[batch[i]] = value
			} else if err != ErrNotFound {
				return err
			}
		}
		return nil
	})
}

// Set stores a value.
func (c *Cache) Set(ctx context.Context, key string, value []byte, options Options) error {
	request := &api.SetRequest{
		Namespace: c.config.Namespace, Key: []byte(key), Value: value, Tags: options.Tags,
		GraceMs: optionalMs(options.Grace), ClientId: c.id,
	}
	if ttl := optionalMs(options.TTL); ttl != nil {
		request.Ttl = &api.SetRequest_TtlMs{TtlMs: *ttl}
	}
	defer c.numberWrite(&request.RequestSeq, &request.AckedUpTo)()
	return c.call(ctx, "Set", request, &api.SetResponse{}, false)
}

// Delete removes an item, and reports whether it existed.
func (c *Cache) Delete(ctx context.Context, key string) (bool, error) {
	request := &api.DeleteRequest{Namespace: c.config.Namespace, Key: []byte(key), ClientId: c.id}
	response := &api.DeleteResponse{}
	defer c.numberWrite(&request.RequestSeq, &request.AckedUpTo)()
	err := c.call(ctx, "Delete", request, response, false)
	return response.Existed, err
}

// InvalidateKeys removes items. After an error they may remain: repeat the call until it succeeds.
func (c *Cache) InvalidateKeys(ctx context.Context, keys ...string) error {
	return inBatches(keys, func(batch []string) error {
		request := &api.InvalidateRequest{Namespace: c.config.Namespace}
		for _, key := range batch {
			request.Keys = append(request.Keys, []byte(key))
		}
		request.Scope = api.InvalidateRequest_KEYS
		return c.call(ctx, "Invalidate", request, &api.InvalidateResponse{}, false)
	})
}

// InvalidateTags is like InvalidateKeys, for the items with any of these tags.
func (c *Cache) InvalidateTags(ctx context.Context, tags ...string) error {
	return inBatches(tags, func(batch []string) error {
		request := &api.InvalidateRequest{Namespace: c.config.Namespace, Tags: batch}
		request.Scope = api.InvalidateRequest_TAGS
		return c.call(ctx, "Invalidate", request, &api.InvalidateResponse{}, false)
	})
}

// GetOrLoad returns the cached value, or that of load. One caller in all processes loads a key.
func (c *Cache) GetOrLoad(ctx context.Context, key string, options Options, load Loader) ([]byte, error) {
	arrivedAt := time.Now()
	shared, leave := c.joinLoad(key)
	defer leave()
	found, err := c.claim(ctx, key)
	switch {
	case err != nil:
		return nil, err
	case found == nil || found.Lease == nil && found.Status == api.GetResponse_MISS:
		return c.loadUncached(ctx, shared, arrivedAt, load)
	case found.Lease == nil:
		return valueOf(found)
	}
	fill := &api.FillRequest{
		Token: found.Lease.Token, Loaded: &api.FillRequest_Failed{Failed: true},
		GraceMs: optionalMs(options.Grace), Tags: append([]string{}, options.Tags...),
	}
	// Other callers wait for the fill, so it is sent even after a panic or a cancellation.
	defer c.fill(key, fill)
	result := shared.outcomeFor(arrivedAt)
	if result != nil && result.hasFailed() {
		fill.Unused = true
	} else {
		result = c.run(ctx, shared, load)
		fill.Unused = result.hasFailed() && ctx.Err() == context.Canceled
	}
	switch {
	case result.err == nil:
		fill.Loaded = &api.FillRequest_Value{Value: result.value}
		if ttl := optionalMs(options.TTL); ttl != nil {
			fill.Ttl = &api.FillRequest_TtlMs{TtlMs: *ttl}
		}
	case !result.hasFailed():
		fill.Loaded = &api.FillRequest_NotFound{NotFound: true}
	default:
		if cached, miss := valueOf(found); miss == nil {
			log.Printf("holdfast: cannot refresh a value in %s: %v", c.config.Namespace, result.err)
			return cached, nil
		}
	}
	return result.copy()
}

// claim returns a response with the value or the lease, or nil if the cache is unavailable.
func (c *Cache) claim(ctx context.Context, key string) (*api.GetResponse, error) {
	if c.isDown.Load() {
		return nil, nil
	}
	found := &api.GetResponse{}
	err := c.awaitLease(ctx, key, found)
	if codeOf(err) == "PERMISSION_DENIED" {
		// The reader role gets no lease, but may read cached values.
		err = c.call(ctx, "Get", c.getRequest(key), found, true)
	}
	if err == nil || ctx.Err() != nil || fatal[codeOf(err)] {
		return found, err
	}
	// One unavailable node or shard is no reason to bypass the others.
	if c.isSilent() && c.isDown.CompareAndSwap(false, true) {
		log.Printf("holdfast: loading %s without the cache: %v", c.config.Namespace, err)
		go func() {
			defer c.isDown.Store(false)
			for c.isSilent() && !c.isClosed.Load() {
				_, _ = c.Get(context.Background(), fmt.Sprint(rand.Int()))
			}
		}()
	}
	return nil, nil
}

func (c *Cache) isSilent() bool { return time.Since(*c.servedAt.Load()) >= silence }

func (c *Cache) awaitLease(ctx context.Context, key string, found *api.GetResponse) error {
	// The wait outlasts the lease of a loader that has crashed.
	deadline := time.Now().Add(c.config.LoadTimeout * 3 / 2)
	request := c.getRequest(key)
	request.Lease, request.AcceptStale = api.GetRequest_IF_MISS_OR_STALE, true
	request.LeaseMs = c.config.LoadTimeout.Milliseconds()
	for {
		// Only a request that does not wait can tell a dead cache from a slow load.
		request.WaitMs = 0
		err := c.call(ctx, "Get", request, found, true)
		if err != nil || found.Status != api.GetResponse_LOADING {
			return err
		}
		wait := shorter(time.Until(deadline), callTimeout)
		if wait <= 0 && found.OriginBusy {
			return &Error{Code: "ORIGIN_BUSY", Message: "timed out waiting for the origin's limit"}
		} else if wait <= 0 {
			return &Error{Code: "LOAD_TIMEOUT", Message: "timed out waiting for another caller's load"}
		}
		request.WaitMs = wait.Milliseconds()
		failure := c.attempt(ctx, "Get", request, found, wait+silence)
		if failure == nil && found.Status != api.GetResponse_LOADING {
			return nil
		}
		pause(ctx, 0)
	}
}

// fill ends a lease. The caller has its value already, and so waits only briefly.
func (c *Cache) fill(key string, request *api.FillRequest) {
	send := func(request *api.FillRequest) error {
		request.Namespace, request.Key, request.ClientId = c.config.Namespace, []byte(key), c.id
		defer c.numberWrite(&request.RequestSeq, &request.AckedUpTo)()
		return c.call(context.Background(), "Fill", request, &api.FillResponse{}, false)
	}
	waiting, stopWaiting := context.WithTimeout(context.Background(), silence)
	go func() {
		defer stopWaiting()
		if err := send(request); err != nil {
			log.Printf("holdfast: cannot cache a value in %s: %v", c.config.Namespace, err)
			// Other callers would wait for the lease of a rejected value until it expires.
			failed := &api.FillRequest_Failed{Failed: true}
			_ = send(&api.FillRequest{Token: request.Token, Loaded: failed, Unused: true})
		}
	}()
	<-waiting.Done()
}

// sharedLoad is the last load of a key that has callers.
type sharedLoad struct {
	callers int
	turn    chan struct{}
	last    atomic.Pointer[outcome]
}

type outcome struct {
	validUntil time.Time // Callers that arrived before then may use it.
	value      []byte
	err        error
}

func (o *outcome) hasFailed() bool       { return o.err != nil && !errors.Is(o.err, ErrNotFound) }
func (o *outcome) copy() ([]byte, error) { return append(o.value[:0:0], o.value...), o.err }

func (s *sharedLoad) outcomeFor(arrivedAt time.Time) *outcome {
	if last := s.last.Load(); last != nil && arrivedAt.Before(last.validUntil) {
		return last
	}
	return nil
}

type hasPermit struct{}

// loadUncached loads without a lease, and so without storing. Callers of one key share a load.
func (c *Cache) loadUncached(ctx context.Context, shared *sharedLoad, arrivedAt time.Time, load Loader) ([]byte, error) {
	if ctx.Value(hasPermit{}) != nil {
		return load(ctx) // A nested load would wait for the permit of its own caller.
	}
	if err := acquire(ctx, shared.turn, 2*c.config.LoadTimeout, "LOAD_TIMEOUT"); err != nil {
		return nil, err
	}
	defer func() { <-shared.turn }()
	if result := shared.outcomeFor(arrivedAt); result != nil {
		return result.copy()
	}
	if err := acquire(ctx, c.permits, c.config.LoadTimeout, "ORIGIN_BUSY"); err != nil {
		return nil, err
	}
	defer func() { <-c.permits }()
	return c.run(context.WithValue(ctx, hasPermit{}, true), shared, load).copy()
}

func (c *Cache) joinLoad(key string) (shared *sharedLoad, leave func()) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.loads[key] == nil {
		c.loads[key] = &sharedLoad{turn: make(chan struct{}, 1)}
	}
	c.loads[key].callers++
	return c.loads[key], func() {
		c.mutex.Lock()
		defer c.mutex.Unlock()
		if shared.callers--; shared.callers == 0 {
			delete(c.loads, key)
		}
	}
}

func (c *Cache) run(ctx context.Context, shared *sharedLoad, load Loader) *outcome {
	loadCtx, cancel := context.WithTimeout(ctx, c.config.LoadTimeout)
	defer cancel()
	// A later caller may know of an invalidation that this value predates.
	result := &outcome{validUntil: time.Now()}
	if result.value, result.err = load(loadCtx); result.hasFailed() {
		result.validUntil = time.Now()
	}
	if ctx.Err() == nil {
		shared.last.Store(result)
	}
	return result
}

// numberWrite completes a request identity, so that retries apply the write at most once. Call the
// result when the write has ended.
func (c *Cache) numberWrite(number, ackedUpTo *uint64) func() {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.lastWrite++
	*number, *ackedUpTo = c.lastWrite, c.lastWrite-1
	for running := range c.writes {
		if running <= *ackedUpTo {
			*ackedUpTo = running - 1
		}
	}
	c.writes[*number] = true
	return func() {
		c.mutex.Lock()
		defer c.mutex.Unlock()
		delete(c.writes, *number)
	}
}

// call sends a request to healthy nodes until it succeeds, fails for good, or times out. With
// hasFallback, retries end early if no other call is served either.
func (c *Cache) call(ctx context.Context, method string, request, response any, hasFallback bool) error {
	startedAt, result := time.Now(), &Error{}
	for !c.isClosed.Load() {
		timeout := attemptTimeout
		if hasFallback {
			timeout = silence - shorter(time.Since(startedAt), time.Since(*c.servedAt.Load()))
		}
		failure := c.attempt(ctx, method, request, response, timeout)
		if failure == nil {
			return nil
		} else if ctx.Err() != nil {
			return ctx.Err()
		}
		result.Indeterminate = result.Indeterminate || failure.Outcome != api.Error_REFUSED
		// A retry that times out does not make the origin less busy, and names no cause.
		if result.Code == "" || !failure.Retryable || failure.Code == "ORIGIN_BUSY" {
			result.Code, result.Message = failure.Code, failure.Message
		}
		delay, elapsed := time.Duration(failure.RetryAfterMs)*time.Millisecond, time.Since(startedAt)
		isDown := failure.Unavailable || elapsed >= silence && c.isSilent()
		if !failure.Retryable || failure.Shed || hasFallback && isDown || elapsed+delay >= callTimeout {
			return result
		}
		pause(ctx, delay)
	}
	return &Error{"INVALID_ARGUMENT", "the client is closed", result.Indeterminate}
}

func (c *Cache) attempt(ctx context.Context, method string, request, response any, timeout time.Duration) *api.Error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, headers, trailer := c.connection(time.Second), metadata.MD{}, metadata.MD{}
	if conn.token != "" {
		headers.Set("authorization", "Bearer "+conn.token)
	}
	err := conn.Invoke(metadata.NewOutgoingContext(ctx, headers), "/cache.v1.CacheService/"+method,
		request, response, grpc.Trailer(&trailer), grpc.MaxCallRecvMsgSize(1<<30))
	failure, encoded := &api.Error{}, trailer.Get("holdfast-error-bin")
	if err != nil && (len(encoded) == 0 || proto.Unmarshal([]byte(encoded[0]), failure) != nil) {
		retryable := status.Code(err) != codes.ResourceExhausted
		return &api.Error{Code: "UNREACHABLE", Message: err.Error(), Retryable: retryable}
	}
	isBusy := failure.Code == "OVERLOADED" || failure.Code == "ORIGIN_BUSY"
	if now := time.Now(); !failure.Retryable || isBusy {
		c.servedAt.Store(&now)
	}
	if err == nil {
		return nil
	}
	if failure.Code == "UNAUTHENTICATED" {
		failure.Retryable = c.connection(0) != conn
	}
	return failure
}

type connection struct {
	*grpc.ClientConn
	files [4]string
	token string
}

// connection returns a connection whose credentials were read at most maxAge ago.
func (c *Cache) connection(maxAge time.Duration) *connection {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if time.Since(c.readAt) >= maxAge && !c.isClosed.Load() {
		c.readAt = time.Now()
		// A file may be missing or incomplete while it is replaced.
		if err := c.reconnectIfChanged(); err != nil {
			log.Printf("holdfast: keeping the old credentials: %v", err)
		}
	}
	return c.conn
}

func (c *Cache) reconnectIfChanged() error {
	var files [4]string
	for i, path := range []string{c.config.CAFile, c.config.CertFile, c.config.KeyFile, c.config.TokenFile} {
		if path == "" {
			continue
		}
		content, err := os.ReadFile(path)
		if files[i] = strings.TrimSpace(string(content)); err != nil {
			return err
		} else if files[i] == "" {
			return fmt.Errorf("%s is empty", path)
		}
	}
	old := c.conn
	if old != nil && old.files == files {
		return nil
	}
	conn, err := dial(c.config, files[0], files[1], files[2], files != [4]string{})
	if err != nil {
		return err
	}
	c.conn = &connection{conn, files, files[3]}
	if old != nil {
		time.AfterFunc(2*callTimeout, func() { _ = old.Close() })
	}
	return nil
}

func dial(config Config, ca, cert, key string, isSecure bool) (*grpc.ClientConn, error) {
	if len(config.Nodes) == 0 {
		return nil, errors.New("Config.Nodes is empty")
	}
	secure := &tls.Config{ServerName: config.ServerName}
	if secure.ServerName == "" && len(config.Nodes) > 1 {
		secure.ServerName = "localhost" // Every certificate of `holdfast cert node` has this name.
	}
	if ca != "" {
		secure.RootCAs = x509.NewCertPool()
		if !secure.RootCAs.AppendCertsFromPEM([]byte(ca)) {
			return nil, fmt.Errorf("%s has no certificate", config.CAFile)
		}
	}
	if cert != "" || key != "" {
		pair, err := tls.X509KeyPair([]byte(cert), []byte(key))
		if err != nil {
			return nil, err
		}
		secure.Certificates = []tls.Certificate{pair}
	}
	transport := grpc.WithTransportCredentials(credentials.NewTLS(secure))
	if !isSecure {
		transport = grpc.WithInsecure()
	}
	scheme, list, state := "dns", manual.NewBuilderWithScheme("list"), resolver.State{}
	if len(config.Nodes) > 1 {
		scheme = "list"
	}
	for _, node := range config.Nodes {
		state.Addresses = append(state.Addresses, resolver.Address{Addr: node})
	}
	list.InitialState(state)
	reconnects := backoff.DefaultConfig
	reconnects.MaxDelay = time.Second
	return grpc.Dial(scheme+":///"+config.Nodes[0], transport, grpc.WithResolvers(list),
		grpc.WithDefaultServiceConfig(serviceConfig),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: reconnects, MinConnectTimeout: callTimeout}),
		// A frozen node fails no health check. Only unanswered pings take it out of use.
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: attemptTimeout}))
}

func (c *Cache) getRequest(key string) *api.GetRequest {
	mode := api.ReadMode_LINEARIZABLE
	if c.config.Bounded {
		mode = api.ReadMode_BOUNDED
	}
	return &api.GetRequest{Namespace: c.config.Namespace, Key: []byte(key), ReadMode: mode}
}

func acquire(ctx context.Context, semaphore chan struct{}, timeout time.Duration, code string) error {
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case semaphore <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-timer.C:
		return &Error{Code: code, Message: "timed out waiting for other loads without the cache"}
	}
}

func valueOf(found *api.GetResponse) ([]byte, error) {
	if found.GetStatus() == api.GetResponse_HIT || found.GetStatus() == api.GetResponse_STALE {
		return found.Value, nil
	}
	return nil, ErrNotFound
}

func codeOf(err error) string {
	if failure, ok := err.(*Error); ok {
		return failure.Code
	}
	return ""
}

func inBatches(items []string, send func([]string) error) error {
	for len(items) > batchSize {
		if err := send(items[:batchSize]); err != nil {
			return err
		}
		items = items[batchSize:]
	}
	if len(items) == 0 {
		return nil
	}
	return send(items)
}

func optionalMs(duration time.Duration) *int64 {
	if duration == 0 {
		return nil
	}
	return proto.Int64(duration.Milliseconds())
}

func shorter(a, b time.Duration) time.Duration {
	if a < b {
		return a
	}
	return b
}

func pause(ctx context.Context, atLeast time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(atLeast + time.Duration(20+rand.Intn(80))*time.Millisecond):
	}
}
