// Forwards changes of the cluster to the active controller (KIP-590).
#pragma once

#include <functional>

#include "broker/cluster/controller_client.h"
#include "broker/cluster/quorum_contact.h"
#include "common/bytes.h"
#include "dispatch/api_table.h"
#include "protocol/messages/envelope_request.h"
#include "protocol/messages/list_partition_reassignments_request.h"
#include "protocol/messages/list_partition_reassignments_response.h"

namespace barnabas::broker {

// `request` is a header and a body, which the controller handles with the rights of `asker`.
protocol::EnvelopeRequest envelope_of(const dispatch::ClientConnection& asker, ByteView request);

// Adds the APIs that only the controller serves. It gets the client's request as it came, with the client's
// name and address, and makes the response. The references outlive the table's last request.
void add_forwarded_apis(dispatch::ApiTable& apis, ControllerClient& client, const QuorumContact& contact);

// Adds the changes of topics and ACLs for requests of this node itself. They go to the controller without an
// envelope, and so with the rights of the broker.
void add_own_change_apis(dispatch::ApiTable& apis, ControllerClient& client);

// Only the controller knows the status of nodes. `local` answers the other requests.
using ListReassignments =
    std::function<void(const dispatch::RequestContext&, protocol::ListPartitionReassignmentsRequest,
                       dispatch::Reply<protocol::ListPartitionReassignmentsResponse>)>;
void add_own_reassignment_list(dispatch::ApiTable& apis, ControllerClient& client, ListReassignments local);

}  // namespace barnabas::broker
