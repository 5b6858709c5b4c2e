using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>
/// The cluster refused the password or the token, or the user lacks a permission.
/// </summary>
public sealed class AccessDeniedException(StatusCode code, string message, Exception? inner = null) : CallException(code, message, inner);
