/** Where the settings are looked for. A package for a whole machine names the machine's file; otherwise it is the one in this folder. */
export const SETTINGS_FILE = process.env.SEALGATE_CONFIG || 'sealgate.yaml';
