from collections.abc import Callable

def json_value(value: object, quote: Callable[[str], bytes]) -> bytes:
    """JSON without blanks, safe inside HTML, with the members of objects in their order.

    ``quote`` writes texts that are no UTF-8. Raises ValueError for a number that JSON does not know, TypeError for what
    is no JSON at all, and RecursionError for what is nested too deeply.
    """
