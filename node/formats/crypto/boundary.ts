/** Generates multipart boundaries from 122 random bits, so that content cannot contain one by chance or by design. */
import { randomUUID } from 'node:crypto';

export function newBoundary(): string {
  return `=_${randomUUID().replaceAll('-', '')}`;
}
