/** Builds the REST API's OpenAPI 3.1 document from the procedures' input and response schemas. */
import assert from 'node:assert/strict';
import { z } from 'zod';
import { allowedRoles, type Procedure } from '#node/admin/server/api/access-rules.ts';
import { VERSION } from '#node/platform/runtime/version.ts';
import { problemSchema } from './problem.ts';
import { isOpenToTokens, scopesAllowing } from './token-scope.ts';

export const API_ROOT = '/api/v1';
export const IDEMPOTENCY_KEY = /^[!-~]{1,255}$/;
export const COMPONENTS = '#/components/schemas/';

const CONTROL_CHARACTERS = '\\x00-\\x1f\\x7f-\\x9f';

export type Schema = Record<string, unknown>;

export interface ResponseSchemas {
  /** By procedure name. */
  readonly answers: Readonly<Record<string, Schema>>;
  /** The named types that they refer to. */
  readonly components: Readonly<Record<string, Schema>>;
}

const API_DESCRIPTION =
  'The Sealgate admin API. Times are milliseconds since the Unix epoch; event log positions are decimal strings. ' +
  'The gateway trims strings and applies checks that the schemas cannot express. Responses may gain new fields and enum values. ' +
  'Patterns are ECMAScript regular expressions with the u flag.';

export function buildOpenApiDocument(procedures: readonly Procedure[], generated: ResponseSchemas): object {
  const schemas: Record<string, Schema> = { ...generated.components };
  const addComponent = (name: string, schema: z.ZodType | Schema): Schema => {
    assert(!Object.hasOwn(schemas, name), `two schemas are called ${name}`);
    Object.assign(
      schemas,
      schema instanceof z.ZodType ? extractComponents(name, schema) : { [name]: schema },
    );
    return { $ref: `${COMPONENTS}${name}` };
  };
  const tokenProcedures = procedures.filter(isOpenToTokens);
  const paths = tokenProcedures.map((procedure) => [
    `/${procedure.name.replaceAll('.', '/')}`,
    { post: buildOperation(procedure, generated.answers[procedure.name], addComponent) },
  ]);
  const problem = { 'application/problem+json': { schema: addComponent('Problem', problemSchema) } };
  return {
    openapi: '3.1.0',
    info: {
      title: 'Sealgate',
      version: VERSION,
      description: API_DESCRIPTION,
      license: { name: 'Apache 2.0', identifier: 'Apache-2.0' },
    },
    servers: [{ url: API_ROOT }],
    security: [{ token: [] }],
    tags: [...new Set(tokenProcedures.map(({ name }) => name.split('.')[0]))].map((name) => ({ name })),
    paths: Object.fromEntries(paths),
    components: {
      schemas,
      securitySchemes: {
        token: {
          type: 'http',
          scheme: 'bearer',
          description: 'An API token. Create one with: sealgate tokens create',
        },
      },
      responses: {
        Problem: {
          description: 'The error and its remedy, as problem details (RFC 9457).',
          content: problem,
        },
      },
      parameters: {
        IdempotencyKey: {
          name: 'Idempotency-Key',
          in: 'header',
          description:
            'Requests with the same key and input run only once across all gateways. Reusing a key with different input is an error.',
          schema: { type: 'string', pattern: IDEMPOTENCY_KEY.source },
        },
      },
    },
  };
}

function buildOperation(
  procedure: Procedure,
  response: Schema | undefined,
  addComponent: (name: string, schema: z.ZodType | Schema) => Schema,
): object {
  const { name, isMutation, input } = procedure;
  assert(response, `the response of ${name} has no schema`);
  const [topic, ...nameParts] = name.split('.');
  const operationId = name.replace(/\.(.)/g, (_dot, character: string) => character.toUpperCase());
  const access = allowedRoles(procedure);
  const roles = access === 'all' ? 'all' : ['administrator', ...access].join(', ');
  const json = (schema: Schema) => ({ 'application/json': { schema } });
  const problem = { $ref: '#/components/responses/Problem' };
  const description = [
    isMutation ? 'Makes changes.' : 'Read-only.',
    ...(procedure.expensive ? ['Has the rate limit for costly calls.'] : []),
    `Scopes: ${scopesAllowing(procedure).join(', ')}.`,
    ...(procedure.sensitiveAction && !procedure.dangerous
      ? ['With content protection, only the first applies.']
      : []),
    `Roles of the token's creator: ${roles}.`,
  ].join(' ');
  return {
    operationId,
    tags: [topic],
    summary: `${topic}: ${nameParts.join(' ').replace(/[A-Z]/g, (character) => ` ${character.toLowerCase()}`)}`,
    description,
    ...(isMutation && { parameters: [{ $ref: '#/components/parameters/IdempotencyKey' }] }),
    ...(input && {
      requestBody: {
        required: !input.safeParse({}).success,
        content: json(addComponent(`${operationId}Input`, input)),
      },
    }),
    responses: {
      200: {
        description: 'Success.',
        content: json(response.type === 'null' ? response : addComponent(`${operationId}Answer`, response)),
      },
      '4XX': problem,
      '5XX': problem,
    },
  };
}

/** Extracts a schema and its recursive parts as components, because in the document `#` refers to the document, not the schema. */
function extractComponents(name: string, schema: z.ZodType): Record<string, Schema> {
  const text = JSON.stringify(
    z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any', override: withoutFlaggedPattern }),
  );
  const partName = (part: string): string => `${name}_${part.replace(/\W|^_+/g, '')}`;
  const {
    $schema: _,
    $defs = {},
    ...root
  } = JSON.parse(text, (key, value: unknown) => {
    // Few languages other than JavaScript support `\p{Cc}`. It occurs only inside brackets.
    if (key === 'pattern' && typeof value === 'string')
      return value.replaceAll('\\p{Cc}', CONTROL_CHARACTERS);
    if (key !== '$ref' || typeof value !== 'string') return value;
    return `${COMPONENTS}${value === '#' ? name : partName(value.replace('#/$defs/', ''))}`;
  }) as Schema & { $defs?: Record<string, Schema> };
  const parts = Object.entries($defs).map(([part, inner]) => [partName(part), inner]);
  return { [name]: root, ...Object.fromEntries(parts) };
}

/** JSON Schema has no regex flags, so a case-insensitive pattern would reject input that the gateway accepts. */
function withoutFlaggedPattern(context: { zodSchema: z.core.$ZodType; jsonSchema: Schema }): void {
  const { zodSchema, jsonSchema } = context;
  const patterns = (zodSchema._zod.def.checks ?? []).map(
    (check) => (check._zod.def as { pattern?: RegExp }).pattern,
  );
  if (!patterns.some((pattern) => pattern && /[ims]/.test(pattern.flags))) return;
  delete jsonSchema.pattern;
  delete jsonSchema.allOf;
}
