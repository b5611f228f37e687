/**
 * The present time, for all that a person sees or sets.
 */

export function nowMs() {
  return Date.now();
}
