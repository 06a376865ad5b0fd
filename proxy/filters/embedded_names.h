// Topic names within the bytes that members of a classic group send each other, and within settings.
#pragma once

#include <string>

#include "common/bytes.h"
#include "common/function_ref.h"
#include "proxy/filters/message.h"

namespace barnabas::proxy {

// Visits the topics of a consumer's subscription or assignment. Other bytes, as of Kafka Connect, stay
// unchanged.
void visit_subscription(Buffer& bytes, FunctionRef<void(std::string&)> visit);
void visit_assignment(Buffer& bytes, FunctionRef<void(std::string&)> visit);

// Visits the topics that the settings of share groups name. Brokers write to them for the client.
void visit_dead_letter_topics(const Field& field, FunctionRef<void(std::string&)> visit);

}  // namespace barnabas::proxy
