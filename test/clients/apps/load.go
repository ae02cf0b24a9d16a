// Drives the Go example; see ../example-apps.ts.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"

	cachev1 "holdfast/cache/v1"
	"holdfast/grpccache"
)

func load(key string) ([]byte, error) {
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

func main() {
	nodes := strings.Split(os.Getenv("NODES"), ",")
	conn, err := grpccache.Connect(nodes, "localhost", os.Getenv("HOLDFAST_CA"), os.Getenv("HOLDFAST_TOKEN"))
	if err != nil {
		log.Fatal(err)
	}
	cache := cachev1.NewCacheServiceClient(conn)
	var options []func(*cachev1.GetRequest)
	if os.Getenv("BOUNDED") != "" {
		options = append(options, grpccache.Bounded)
	}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		call, key, _ := strings.Cut(input.Text(), " ")
		go func() {
			loader := func(context.Context) ([]byte, error) { return load(key) }
			switch value, err := grpccache.GetOrLoad(context.Background(), cache, key, []string{key}, loader, options...); err {
			case nil:
				fmt.Printf("%s %.20s\n", call, value)
			case grpccache.ErrNotFound:
				fmt.Println(call, "none")
			default:
				fmt.Println(call, "error", err)
			}
		}()
	}
}
