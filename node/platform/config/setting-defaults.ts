/** Defaults that processes need without the schema of the settings, which takes a megabyte of memory. */

export const EXAMPLE_HOSTNAME = 'gateway.example.org';
export const EXAMPLE_ORGANIZATION = 'Example Organisation';

export const HEALTH_PORT = 8081;
