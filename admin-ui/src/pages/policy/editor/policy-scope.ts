/** Which rule set the page shows: the common one, or an organisation's. */
import { createContext, useContext } from 'react';

/** Undefined means the common rule set or, for an operator limited to one organisation, that organisation's. */
export const PolicyScope = createContext<string | undefined>(undefined);

export const usePolicyScope = (): { readonly organisation?: string } => {
  const organisation = useContext(PolicyScope);
  return organisation === undefined ? {} : { organisation };
};
