/** Invalid configuration. The message is for the administrator and names the file and line. */
export class SettingsError extends Error {}
