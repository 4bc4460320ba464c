/** The key without which this browser's session cookie is useless (node/admin/server/api/session-cookie.ts). */
const STORAGE_KEY = 'sealgate-browser-key';
const KEY_BYTES = 32;

/** Empty if the browser denies local storage. The cookie then works by itself. */
export function browserKeyHeader(): Record<string, string> {
  try {
    const key = localStorage.getItem(STORAGE_KEY) ?? createKey();
    return { 'x-sealgate-browser-key': key };
  } catch {
    return {};
  }
}

function createKey(): string {
  const key = btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(KEY_BYTES))));
  localStorage.setItem(STORAGE_KEY, key);
  return key;
}
