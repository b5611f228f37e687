"""Notes in tests/vectors/expressions.json what Go says of random expressions, by ``match`` in amtool's templates.

``python -m tests.conformance.expressions.make /path/to/amtool``, from the root of the repository.
"""

import json
import random
import subprocess
import sys

from tests.support.expressions import VECTORS, expression, values

COUNT = 3000


def verdicts(amtool: str, text: str) -> str:
    """A digit for each value, or what is wrong with the expression."""
    pattern = json.dumps(f"^(?:{text})$", ensure_ascii=False)
    calls = [
        f"{{{{ if match {pattern} {json.dumps(value, ensure_ascii=False)} }}}}1{{{{ else }}}}0{{{{ end }}}}"
        for value in values(text)
    ]
    command = [amtool, "template", "render", "--template.glob=nothing", f"--template.text={''.join(calls)}"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    return done.stderr.partition("error parsing regexp: ")[2].rstrip("\n") or done.stdout.strip()


def main(amtool: str) -> None:
    """Write the file anew, a line for each expression."""
    rng = random.Random(1)
    texts = dict.fromkeys(expression(rng) for _ in range(COUNT))
    lines = [json.dumps([text, verdicts(amtool, text)], ensure_ascii=False) for text in texts]
    VECTORS.write_text("[\n" + ",\n".join(lines) + "\n]\n")


if __name__ == "__main__":
    main(sys.argv[1])
