/** The name by which a rule chooses a row of `send.routes`. */

import { z } from 'zod';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';

export const routeNameSchema = z.string().regex(/^[a-z0-9][a-z0-9._-]{0,62}$/, FIELD_MESSAGES.routeName);
