/** Packages that deliberately stay behind their latest release. Updates within the line are still reported. */
export const HELD_PACKAGES: Readonly<Record<string, { readonly line: string; readonly reason: string }>> = {
  '@trpc/client': { line: '11.36.14', reason: '@trpc/tanstack-react-query requires exactly this version' },
  '@trpc/server': { line: '11.36.14', reason: '@trpc/tanstack-react-query requires exactly this version' },
  '@types/node': { line: '24', reason: 'the types describe the bundled Node.js' },
  htmlparser2: { line: '12.0', reason: '12.1 drops text in CDATA and end tags that content rules must see' },
  ldapts: { line: '9.2', reason: '9.3 rejects saved filters that lack their last parenthesis' },
  openpgp: { line: '6.3', reason: '6.4 uses post-quantum keys, which Sealgate reports as unsupported' },
  typescript: { line: '6', reason: 'the import checker and the schema generator need the API of version 6' },
};
