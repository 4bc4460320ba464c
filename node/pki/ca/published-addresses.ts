/**
 * Where partners find the lists and certificates of our authorities: all in one folder, so that a web server that publishes
 * those of the root has a place for the others.
 */

/** `http://crl.example.org/internal.crl` → `http://crl.example.org/people-1.crl` */
export const listAddress = (rootList: string, authorityId: string): string =>
  new URL(`${authorityId}.crl`, rootList).href;

/** The authority's certificate lies beside its list (caIssuers, RFC 5280 §4.2.2.1). */
export function certificateAddress(list: string): string {
  const url = new URL(list);
  url.pathname = url.pathname.replace(/(\.crl)?$/i, '.cer');
  return url.href;
}
