/** The names of the templates. They have their own file, so that a command can offer them without loading the word lists. */

export const RULE_SET_TEMPLATES = ['where-possible', 'board-and-hr', 'everything-or-pdf'] as const;
export type RuleSetTemplate = (typeof RULE_SET_TEMPLATES)[number];

export const CONTENT_TEMPLATES = ['health', 'finance', 'legal'] as const;
export type ContentTemplate = (typeof CONTENT_TEMPLATES)[number];
