/** Query key of the cloud mail servers. */

export const CLOUD_KEY = ['cloud'];
