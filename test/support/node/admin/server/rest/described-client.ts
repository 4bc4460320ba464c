/** A REST API client that validates each response against the OpenAPI document. */
import assert from 'node:assert/strict';
import { z } from 'zod';
import { ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';
import { COMPONENTS, type Schema } from '#node/admin/server/rest/openapi-document.ts';
import { isOpenToTokens } from '#node/admin/server/rest/token-scope.ts';

/** These need an explicit scope, a draft, and demo mode. */
export const CONDITIONAL_PROCEDURES = [
  'logExport.begin',
  'decisions.compare',
  'mailbox.list',
  'cluster.switchoverPlan',
  'serviceAddress.keepalived',
];

export interface DescribedClient {
  /** Rejects unless the call succeeds and its response matches the schema. */
  call<Result>(procedure: string, input?: object): Promise<Result>;
  /** Calls every read-only procedure that needs no input. */
  readAll(excluded: readonly string[]): Promise<void>;
}

export async function describedClient(url: string, token: string): Promise<DescribedClient> {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  const text = await (await fetch(`${url}/api/v1/openapi.json`, { headers })).text();
  const { paths, components } = JSON.parse(text.replaceAll(COMPONENTS, '#/$defs/'));
  async function call<Result>(procedure: string, input: object = {}): Promise<Result> {
    const path = `/${procedure.replaceAll('.', '/')}`;
    const response = await fetch(`${url}/api/v1${path}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(input),
    });
    const result = await response.json();
    assert.equal(response.status, 200, `${procedure}: ${JSON.stringify(result)}`);
    const { schema } = paths[path].post.responses[200].content['application/json'];
    const { error } = z
      .fromJSONSchema({ ...schema, $defs: collectReferences(schema, components.schemas) })
      .safeParse(result);
    assert.ok(!error, `${procedure} is not as described: ${error?.message}`);
    return result as Result;
  }
  return {
    call,
    async readAll(excluded) {
      const failures: string[] = [];
      for (const { name, isMutation, input } of ADMIN_PROCEDURES.filter(isOpenToTokens))
        if (!isMutation && (input?.safeParse({}).success ?? true) && !excluded.includes(name))
          await call(name).catch((error: Error) => failures.push(error.message));
      assert.deepEqual(failures, []);
    },
  };
}

/** With all components each check would take a tenth of a second. */
function collectReferences(
  schema: Schema,
  all: Record<string, Schema>,
  found: Record<string, Schema> = {},
): object {
  for (const [, name = ''] of JSON.stringify(schema).matchAll(/"#\/\$defs\/(\w+)"/g)) {
    if (name in found) continue;
    found[name] = all[name]!;
    collectReferences(found[name], all, found);
  }
  return found;
}
