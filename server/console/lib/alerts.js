/** @import {Alerts} from './documents.js' */
import { read } from './api.js';

/** What /v1/alerts says about one service, or one of its instances. @param {string} service @param {string} [id] */
export async function readAlertsOf(service, id) {
  /** @type {Alerts} */
  const { flapping, avoided, splits } = await read('alerts');
  const isHere = (/** @type {{service: string, id?: string}} */ one) =>
    one.service === service.toLowerCase() && one.id === (id ?? one.id);
  return { flapping: flapping.filter(isHere), avoided: avoided.filter(isHere), split: splits.find(isHere) };
}
