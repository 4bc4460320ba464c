/** Boundaries of the multiparts that we make: 122 random bits, which no content holds by chance or on purpose. */
import { randomUUID } from 'node:crypto';

export function newBoundary(): string {
  return `=_${randomUUID().replaceAll('-', '')}`;
}
