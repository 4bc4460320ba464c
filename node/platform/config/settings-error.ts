/** Wrong configuration; the message is for the administrator and names file and line. */
export class SettingsError extends Error {}
