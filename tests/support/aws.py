"""An environment without AWS credentials, in which AWS's library asks no other host."""

import os
from pathlib import Path


def environment(folder: Path, **more: str) -> dict[str, str]:
    """Ours without what it says of AWS. Its files would be in ``folder``, and no metadata address is asked."""
    return {
        **{name: value for name, value in os.environ.items() if not name.startswith("AWS_")},
        "AWS_EC2_METADATA_DISABLED": "true",
        "AWS_CONFIG_FILE": str(folder / "aws-config"),
        "AWS_SHARED_CREDENTIALS_FILE": str(folder / "aws-credentials"),
        **more,
    }
