// Pages mean a service's own instances, unless the user asks for reserves. This is the one place that decides so.
/** @import {Instance} from './documents.js' */

/** @param {Instance} instance */
export const isReserve = ({ metadata }) => ['true', 'last'].includes(metadata['muster-reserve']?.toLowerCase());
