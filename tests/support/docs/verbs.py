"""The verbs of kvctl, as its source defines them."""

import glob
import re

from support.docs.manual import ROOT


def list_verbs() -> list[str]:
    text = ""
    for path in sorted(glob.glob(ROOT + "/kvctl/cli/verbs_*.def")):
        with open(path) as file:
            text += file.read()
    verbs = re.findall(r'^VERB\("([^"]+)", (?:NULL|"([^"]+)")', text, re.M)
    assert len(verbs) == text.count("VERB(")
    return [" ".join(filter(None, words)) for words in verbs]
