/** The English messages of input schemas. The API reports each with its key, by which the admin UI translates it. */
import catalogue from '#locales/en/admin/field-errors.json' with { type: 'json' };

export const FIELD_MESSAGES = catalogue.invalid;
