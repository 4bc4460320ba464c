/** Input is checked by `zod`, so no route has a JSON schema. These options stop Fastify from loading its two schema compilers (2 MB). */
import type { FastifyServerOptions } from 'fastify';

function refuse(): never {
  throw new Error('routes have no JSON schemas');
}

export const NO_ROUTE_SCHEMAS: NonNullable<FastifyServerOptions['schemaController']> = {
  compilersFactory: { buildValidator: refuse, buildSerializer: refuse },
};
