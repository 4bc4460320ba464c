/** The configuration file. System packages set the variable; otherwise it is in the working directory. */
export const SETTINGS_FILE = process.env.SEALGATE_CONFIG || 'sealgate.yaml';
