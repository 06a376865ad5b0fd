// The names of the HTTP server that all services use.
#pragma once

#include "network/http/router.h"
#include "network/http/urls.h"

namespace barnabas::services {

using http::Audience;
using http::BodyPart;
using http::error_response;
using http::Handler;
using http::parse_flag;
using http::PartSink;
using http::percent_encode;
using http::QueryParameter;
using http::Request;
using http::RequestPtr;
using http::Responder;
using http::Response;
using http::Route;
using http::Router;
using http::split_path;

}  // namespace barnabas::services
