// Drives the Go example; see ../example-apps.ts.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"holdfast/grpccache"
)

type client struct {
	Namespace, User, Node string
	LoadTimeout           time.Duration
}

type request struct {
	client
	Op, Value, Inner string
	List             []string
	TTL, Grace       time.Duration
}

func connect(c client) *grpccache.Cache {
	config := grpccache.Config{
		Nodes: strings.Split(c.Node, ","), Namespace: c.Namespace,
		LoadTimeout: c.LoadTimeout * time.Millisecond, Bounded: os.Getenv("BOUNDED") != "",
		CAFile: os.Getenv("HOLDFAST_CA"),
	}
	path := filepath.Join(filepath.Dir(config.CAFile), c.User)
	if _, err := os.Stat(path + ".pem"); err == nil {
		config.CertFile, config.KeyFile = path+".pem", path+".key"
	} else {
		config.TokenFile = path + ".token"
	}
	cache, err := grpccache.New(config)
	if err != nil {
		log.Fatal(err)
	}
	return cache
}

func query(key string) ([]byte, error) {
	response, err := http.Get(os.Getenv("ORIGIN") + key)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, errors.New(response.Status)
	}
	if response.ContentLength == 0 {
		return nil, grpccache.ErrNotFound
	}
	return io.ReadAll(response.Body)
}

func textOf(value []byte, err error) (string, error) {
	if err == grpccache.ErrNotFound {
		return "none", nil
	}
	return fmt.Sprintf("%.20s", value), err
}

func (r request) options(key string) grpccache.Options {
	return grpccache.Options{
		TTL: r.TTL * time.Millisecond, Grace: r.Grace * time.Millisecond, Tags: []string{key},
	}
}

func (r request) getOrLoad(ctx context.Context, cache *grpccache.Cache, key, inner string) ([]byte, error) {
	return cache.GetOrLoad(ctx, key, r.options(key), func(ctx context.Context) ([]byte, error) {
		if inner != "" {
			return r.getOrLoad(ctx, cache, inner, "")
		}
		return query(key)
	})
}

func (r request) run(ctx context.Context, cache *grpccache.Cache, key string) (string, error) {
	switch r.Op {
	case "get":
		return textOf(cache.Get(ctx, key))
	case "getMany":
		values, err := cache.GetMany(ctx, r.List...)
		texts := make([]string, len(r.List))
		for i, key := range r.List {
			texts[i] = "none"
			if value, ok := values[key]; ok {
				texts[i] = string(value)
			}
		}
		return strings.Join(texts, ","), err
	case "set":
		return "ok", cache.Set(ctx, key, []byte(r.Value), r.options(key))
	case "delete":
		existed, err := cache.Delete(ctx, key)
		return fmt.Sprint(existed), err
	case "invalidateKeys":
		return "ok", cache.InvalidateKeys(ctx, r.List...)
	case "invalidateTags":
		return "ok", cache.InvalidateTags(ctx, r.List...)
	}
	return textOf(r.getOrLoad(ctx, cache, key, r.Inner))
}

func main() {
	caches := map[client]*grpccache.Cache{}
	input := bufio.NewScanner(os.Stdin)
	for input.Buffer(nil, 1<<20); input.Scan(); {
		fields := strings.SplitN(input.Text(), " ", 3)
		r := request{client: client{Namespace: "default", User: "app", Node: os.Getenv("NODES")}}
		if len(fields) == 3 {
			if err := json.Unmarshal([]byte(fields[2]), &r); err != nil {
				log.Fatal(err)
			}
		}
		if caches[r.client] == nil {
			caches[r.client] = connect(r.client)
		}
		cache := caches[r.client]
		go func() {
			result, err := r.run(context.Background(), cache, fields[1])
			if failure, ok := err.(*grpccache.Error); ok {
				result = "error " + failure.Code
			} else if err != nil {
				result = "error loader " + err.Error()
			}
			fmt.Println(fields[0], result)
		}()
	}
}
