from collections.abc import Callable

def json_value(value: object, quote: Callable[[str], bytes]) -> bytes:
    """Encode a value as compact JSON that is safe inside HTML. The fields of objects keep their order.

    ``bytes`` are JSON already, and ``quote`` writes texts that are not valid UTF-8. Raises ValueError for NaN and
    infinity, TypeError for a type that JSON lacks, and RecursionError for a value that is nested too deeply.
    """
