// Failover uses Starling over HTTP, fails over between nodes, and retries a write without applying it twice.
// It needs Go 1.19 or later and no modules. docs/develop/go-and-java.md explains it.
package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/url"
	"os"
	"sort"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

const (
	attemptTimeout = 3 * time.Second  // a node may take 2 s, and a frozen node never answers
	retryPeriod    = 15 * time.Second // no attempt starts later than this
)

// The header's name is in lower case, or net/http would resend writes without telling us.
const idempotencyKey = "idempotency-key"

// ErrInDoubt marks a write that may have been applied, or may still be. After any other error, nothing was written.
var ErrInDoubt = errors.New("in doubt")

var errRedirect = errors.New("redirects are not followed")

// Client reads and writes the keys of one bucket. It is safe for concurrent use.
type Client struct {
	Nodes         []string     // at least one URL, which may have a path
	Bucket, Token string       // both may be empty
	HTTP          http.Client  // its Transport can name a CA
	current       atomic.Int32 // the index of the node to try first
}

// Add adds to an atomic counter, and returns the sum.
func (c *Client) Add(ctx context.Context, key string, amount int64) (int64, error) {
	return c.AddOnce(ctx, key, amount, "")
}

// AddOnce is like Add, but all calls with the same id count once, from any program. An empty id stands for a new one.
func (c *Client) AddOnce(ctx context.Context, key string, amount int64, id string) (int64, error) {
	var sum struct {
		Value int64 `json:"value,string"`
	}
	header := http.Header{idempotencyKey: {id}}
	err := c.request(ctx, "POST", fmt.Sprintf("%s&add=%d", c.path("atomic", key), amount), header, nil, "value", &sum)
	return sum.Value, err
}

// Update replaces the values of a plain key with merge(values), and returns the new value.
// An absent key has no values, and concurrent writes leave several.
func (c *Client) Update(ctx context.Context, key string, merge func([][]byte) []byte) ([]byte, error) {
	var entry struct {
		Context string
		Values  []struct {
			Text, Path string
			Base64     []byte
		}
	}
	if err := c.request(ctx, "GET", c.path("kv", key), http.Header{}, nil, "values", &entry); err != nil {
		return nil, err
	}
	var values [][]byte
	for _, value := range entry.Values {
		if value.Path != "" {
			return nil, fmt.Errorf("key %q has a large value: stream it from %s", key, value.Path)
		}
		values = append(values, append(value.Base64, value.Text...)) // only one of the two is set
	}
	merged := merge(values)
	header := http.Header{"Starling-Context": {entry.Context}}
	return merged, c.request(ctx, "PUT", c.path("kv", key), header, merged, "siblings", &struct{}{})
}

// path puts the key into the query, where even ".." arrives unchanged.
func (c *Client) path(kind, key string) string {
	return "/v2/" + kind + "/-?" + url.Values{"bucket": {c.Bucket}, "key": {key}}.Encode()
}

// request tries the nodes in turn, and decodes the JSON of the first success into result. That JSON must have
// the member required, because a gateway may answer with a success of its own.
func (c *Client) request(ctx context.Context, method, path string, header http.Header, body []byte,
	required string, result any) error {
	var id [16]byte
	if _, err := rand.Read(id[:]); err != nil {
		return err
	}
	if given := header[idempotencyKey]; len(given) == 0 || given[0] == "" {
		header[idempotencyKey] = []string{fmt.Sprintf("%x", id)} // the same in all attempts
	}
	if c.Token != "" {
		header.Set("Authorization", "Bearer "+c.Token)
	}
	deadline, inDoubt := time.Now().Add(retryPeriod), false
	for backoff := 50 * time.Millisecond; ; backoff += 50 * time.Millisecond {
		node := c.current.Load()
		target := strings.TrimSuffix(c.Nodes[node], "/") + path
		retry, pause, err := c.attempt(ctx, method, target, header, body, required, result)
		if retry || errors.Is(err, errRedirect) {
			inDoubt = method != "GET" // a later refusal says nothing about this attempt
		}
		if retry {
			c.current.CompareAndSwap(node, (node+1)%int32(len(c.Nodes)))
			pause += backoff + backoff*time.Duration(id[0])/256 // random, so that clients do not return together
		}
		if retry && pause < time.Until(deadline) {
			select {
			case <-time.After(pause):
				continue
			case <-ctx.Done():
				err = ctx.Err()
			}
		}
		if err != nil && inDoubt {
			return fmt.Errorf("%w: %v", ErrInDoubt, err)
		}
		return err
	}
}

// attempt sends a request once. If that fails, it also returns whether to retry, and how long to wait at least.
func (c *Client) attempt(ctx context.Context, method, target string, header http.Header, body []byte,
	required string, result any) (retry bool, wait time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, target, bytes.NewReader(body))
	if err != nil {
		return false, 0, err
	}
	request.Header = header
	client := c.HTTP // by default it follows a redirect with a GET, whose success would pass for the write's
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	response, err := client.Do(request)
	if err != nil {
		return true, 0, err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	switch status := response.StatusCode; {
	case status/100 == 3:
		return false, 0, fmt.Errorf("%s: %w: use %s", response.Status, errRedirect, response.Header.Get("Location"))
	case status/100 != 2:
		retry = status >= 500 || status == http.StatusTooManyRequests
		return retry, retryAfter(response.Header.Get("Retry-After")), fmt.Errorf("%s: %s", response.Status, answer)
	}
	if err != nil {
		return true, 0, err
	}
	var members map[string]any
	if json.Unmarshal(answer, &members) != nil || members[required] == nil {
		return true, 0, fmt.Errorf("%s: the answer is not a node's: %.200s", response.Status, answer)
	}
	err = json.Unmarshal(answer, result)
	return err != nil, 0, err
}

// retryAfter returns the pause that a Retry-After header asks for, in seconds or as a date.
func retryAfter(header string) time.Duration {
	if date, err := http.ParseTime(header); err == nil && date.After(time.Now()) {
		return time.Until(date)
	}
	seconds, _ := strconv.ParseUint(header, 10, 32)
	return time.Duration(seconds) * time.Second
}

// withTea returns the union of comma-separated lists and "tea".
func withTea(lists [][]byte) []byte {
	items, seen := []string{"tea"}, map[string]bool{"tea": true}
	for _, list := range lists {
		for _, item := range strings.Split(string(list), ",") {
			if !seen[item] {
				items, seen[item] = append(items, item), true
			}
		}
	}
	sort.Strings(items)
	return []byte(strings.Join(items, ","))
}

func main() {
	log.SetFlags(0)
	if len(os.Args) < 3 {
		log.Fatal("usage: go run failover.go CUSTOMER URL...")
	}
	ctx, customer := context.Background(), os.Args[1]
	shop := Client{Nodes: os.Args[2:], Bucket: "shop", Token: os.Getenv("STARLING_TOKEN")}
	orders, err := shop.AddOnce(ctx, "orders/"+customer, 1, os.Getenv("ORDER_ID"))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("orders:", orders)
	wishes, err := shop.Update(ctx, "wishes/"+customer, withTea)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("wishes:", string(wishes))
}
