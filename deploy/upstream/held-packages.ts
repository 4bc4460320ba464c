/** Packages that deliberately stay behind their latest release. Updates within the line are still reported. */
export const HELD_PACKAGES: Readonly<Record<string, { readonly line: string; readonly reason: string }>> = {
  '@trpc/client': { line: '11.36.14', reason: '@trpc/tanstack-react-query requires exactly this version' },
  '@trpc/server': { line: '11.36.14', reason: '@trpc/tanstack-react-query requires exactly this version' },
  '@types/node': { line: '24', reason: 'the types describe the bundled Node.js' },
  typescript: { line: '6', reason: 'the import checker and the schema generator need the API of version 6' },
};
