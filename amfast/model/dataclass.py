"""The standard library's ``dataclass``, under the name that the manual once gave to authors of receivers."""

from dataclasses import dataclass

__all__ = ["dataclass"]
