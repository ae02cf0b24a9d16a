// The client of the grpc benchmark. It reads a plan as JSON, calls its targets in turns, and prints
// the latencies of each in milliseconds. Requests arrive encoded, so it needs no generated code.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"log"
	"os"
	"time"

	"google.golang.org/grpc"
)

type target struct {
	Address, Method string
	Request         []byte
}

type plan struct {
	Targets                          []target
	Value                            string
	WarmUpCalls, Turns, CallsPerTurn int
}

type rawCodec struct{}

func (rawCodec) Name() string { return "proto" }

func (rawCodec) Marshal(message any) ([]byte, error) { return message.([]byte), nil }

func (rawCodec) Unmarshal(data []byte, message any) error {
	*message.(*[]byte) = data
	return nil
}

func main() {
	var plan plan
	check(json.Unmarshal([]byte(os.Args[1]), &plan))
	conns := make([]*grpc.ClientConn, len(plan.Targets))
	for i, target := range plan.Targets {
		conn, err := grpc.Dial(target.Address, grpc.WithInsecure())
		check(err)
		conns[i] = conn
		for call := 0; call < plan.WarmUpCalls; call++ {
			read(conn, target, plan.Value)
		}
	}
	latencies := make([][]float64, len(plan.Targets))
	for turn := 0; turn < plan.Turns; turn++ {
		for i, target := range plan.Targets {
			for call := 0; call < plan.CallsPerTurn; call++ {
				time.Sleep(time.Millisecond)
				latencies[i] = append(latencies[i], read(conns[i], target, plan.Value).Seconds()*1000)
			}
		}
	}
	check(json.NewEncoder(os.Stdout).Encode(latencies))
}

func read(conn *grpc.ClientConn, target target, value string) time.Duration {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	var response []byte
	start := time.Now()
	check(conn.Invoke(ctx, target.Method, target.Request, &response, grpc.ForceCodec(rawCodec{})))
	elapsed := time.Since(start)
	if !bytes.Contains(response, []byte(value)) {
		log.Fatalf("%s did not return the value", target.Address)
	}
	return elapsed
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
