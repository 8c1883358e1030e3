"""A client for the key-value store Starling.

    >>> import starling
    >>> c = starling.Client("127.0.0.1:4701")
    >>> c["greeting"] = "hello"
    >>> c["greeting"]
    b'hello'
"""

from . import sort_key
from ._async_client import AsyncBucket, AsyncClient, AsyncCollection
from ._client import Bucket, Client, Collection
from ._errors import BatchFailed, Error, InDoubt, LockError, Refused, Unauthenticated
from ._feed import AsyncFeed, Feed, FeedBatch, FeedChange
from ._files import AsyncFile, File
from ._item_watch import AsyncFollower, AsyncItemWatch, Follower, ItemWatch
from ._large import Reached
from ._lock import AsyncLock, Lock
from ._login import Login
from ._mirror import AsyncMirror, Mirror
from ._values import (Atomic, BucketSize, BucketSizes, Counter, ItemChange, Large, Marker, Page, Reading, Siblings,
                      Value, Written)
from ._watch import AsyncWatch, Watch

__version__ = "0.7.0"
__all__ = ["AsyncBucket", "AsyncClient", "AsyncCollection", "AsyncFeed", "AsyncFile", "AsyncFollower", "AsyncItemWatch",
           "AsyncLock", "AsyncMirror", "AsyncWatch", "Atomic", "BatchFailed", "Bucket", "BucketSize", "BucketSizes",
           "Client", "Collection", "Counter", "Error", "Feed", "FeedBatch", "FeedChange", "File", "Follower", "InDoubt",
           "ItemChange", "ItemWatch", "Large", "Lock", "LockError", "Login", "Marker", "Mirror", "Page", "Reached",
           "Reading", "Refused", "Siblings", "Unauthenticated", "Value", "Watch", "Written", "sort_key"]
