#include "proto/model/url_parts.hpp"
