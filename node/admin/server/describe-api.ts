/** Builds this version's OpenAPI document, without a running gateway. */
import { openApiDocument } from '#node/admin/server/rest/openapi-document.ts';
import { ADMIN_PROCEDURES } from './admin-router.ts';
import answerSchemas from './answer-schemas.json' with { type: 'json' };

export const describeApi = (): object => openApiDocument(ADMIN_PROCEDURES, answerSchemas);
