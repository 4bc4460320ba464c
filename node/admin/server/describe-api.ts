/** Builds this version's OpenAPI document, without a running gateway. */
import { buildOpenApiDocument } from '#node/admin/server/rest/openapi-document.ts';
import { ADMIN_PROCEDURES } from './admin-router.ts';
import responseSchemas from './answer-schemas.json' with { type: 'json' };

export const describeApi = (): object => buildOpenApiDocument(ADMIN_PROCEDURES, responseSchemas);
