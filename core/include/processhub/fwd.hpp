// Names without what is behind them: for headers of your own that hand these types on.
#pragma once

namespace processhub {

class Caller;
class Client;
class Hub;
class NodeId;
class Payload;
class StrategyCatalog;
class Worker;
class WorkerContext;
class WorkerTypes;
template <class T>
class Future;
template <class T>
class Result;

struct CallOptions;
struct ChildInfo;
struct ChildSpec;
struct ClientConfig;
struct Error;
struct HubConfig;
struct HubStatus;
struct NodeConfig;
struct NodeInfo;
struct StartResult;
struct StopResult;

}  // namespace processhub
