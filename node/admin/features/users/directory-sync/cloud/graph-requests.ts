/** The request conventions of Microsoft Graph: list queries, paging and JSON batches. */

import { z } from 'zod';
import { type ApiResponse, parseApiResponse } from '#node/platform/oauth/cloud-response.ts';
import { type CloudApi, type Page, readAllPages } from './cloud-api.ts';
import type { CloudQuery } from './cloud-entries.ts';

export const PAGE_SIZE = 999;
const BATCH_SIZE = 20;

export const optionalString = z.string().nullish();

const batchSchema = z.object({
  responses: z.array(
    z.object({
      id: z.string(),
      status: z.number(),
      headers: z.record(z.string(), z.coerce.string()).nullish(),
      body: z.unknown().optional(),
    }),
  ),
});

/** Returns a function that reads a collection from its first response onwards. A sample has only one page. */
export function createPager<T>(api: CloudApi, itemSchema: z.ZodType<T>, { sampleSize }: CloudQuery) {
  const isSample = sampleSize !== undefined;
  const schema = z.object({ value: z.array(itemSchema), '@odata.nextLink': optionalString });
  const toPage = ({ body }: ApiResponse): Page<T> => {
    const page = parseApiResponse(schema, body);
    return { items: page.value, next: isSample ? undefined : (page['@odata.nextLink'] ?? undefined) };
  };
  return (firstResponse: ApiResponse): Promise<T[]> =>
    readAllPages(toPage(firstResponse), (url) => api.call(url).then(toPage));
}

/** Gets the paths in JSON batches. A request that fails within its batch is repeated on its own, with the usual retries. */
export async function getBatched<T>(
  api: CloudApi,
  paths: readonly string[],
  expected: readonly number[],
  handleResponse: (response: ApiResponse, index: number) => T | Promise<T>,
): Promise<T[]> {
  const getBatch = async (start: number): Promise<T[]> => {
    const requests = paths
      .slice(start, start + BATCH_SIZE)
      .map((url, offset) => ({ id: `${offset}`, method: 'GET', url }));
    const { responses } = parseApiResponse(
      batchSchema,
      (await api.call('/v1.0/$batch', { body: { requests } })).body,
    );
    for (const { status, headers } of responses) {
      const retryAfter = Object.entries(headers ?? {}).find(([name]) => /^retry-after$/i.test(name))?.[1];
      if (status === 429 || retryAfter !== undefined) api.backOff(retryAfter);
    }
    return Promise.all(
      requests.map(async ({ id, url }, offset) => {
        const { status = 500, body } = responses.find((response) => response.id === id) ?? {};
        const isFinal = status === 200 || (status < 500 && expected.includes(status));
        return handleResponse(
          isFinal ? { status, body } : await api.call(`/v1.0${url}`, { expected }),
          start + offset,
        );
      }),
    );
  };
  const starts = Array.from(
    { length: Math.ceil(paths.length / BATCH_SIZE) },
    (_, batch) => batch * BATCH_SIZE,
  );
  return (await Promise.all(starts.map(getBatch))).flat();
}

export const buildListPath = (
  resource: string,
  properties: readonly string[],
  filter: string,
  size = PAGE_SIZE,
): string =>
  `/v1.0/${resource}?$select=${[...new Set(properties)].join(',')}&$top=${size}` +
  (filter && `&$filter=${encodeURIComponent(filter)}`);
