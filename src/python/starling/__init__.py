"""A client for the key-value store Starling.

    >>> import starling
    >>> c = starling.Client("127.0.0.1:4701")
    >>> c["greeting"] = "hello"
    >>> c["greeting"]
    b'hello'
"""

from ._async_client import AsyncBucket, AsyncClient
from ._client import Bucket, Client
from ._errors import BatchFailed, Error, InDoubt, LockError, Refused, Unauthenticated
from ._files import AsyncFile, File
from ._large import Reached
from ._lock import AsyncLock, Lock
from ._login import Login
from ._values import Atomic, BucketSize, BucketSizes, Counter, Large, Reading, Siblings, Value, Written
from ._watch import AsyncWatch, Watch

__version__ = "0.5.0"
__all__ = ["AsyncBucket", "AsyncClient", "AsyncFile", "AsyncLock", "AsyncWatch", "Atomic", "BatchFailed", "Bucket",
           "BucketSize", "BucketSizes", "Client", "Counter", "Error", "File", "InDoubt", "Large", "Lock", "LockError",
           "Login", "Reached", "Reading", "Refused", "Siblings", "Unauthenticated", "Value", "Watch", "Written"]
