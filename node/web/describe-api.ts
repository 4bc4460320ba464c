/** The OpenAPI document of this version, without a running gateway. */
import { openApiDocument } from '#node/web/machines/openapi-document.ts';
import { ADMIN_PROCEDURES } from './admin-router.ts';
import { DESCRIBED_ANSWERS } from './described-answers.ts';

export const describeApi = (): object => openApiDocument(ADMIN_PROCEDURES, DESCRIBED_ANSWERS);
