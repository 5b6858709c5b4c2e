namespace Tenet.Rpc.Http;

/// <summary>One page: an exact path and how it is answered, for every HTTP method (<see cref="EndpointReply.MethodNotAllowed"/>).</summary>
/// <param name="Path">The path, without query.</param>
/// <param name="Answer">Answers one request.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HttpEndpoint(string Path, Func<EndpointRequest, ValueTask<EndpointReply>> Answer)
{
    /// <summary>The longest body that a request may declare; a longer one gets 413. Pages read no body, and ignore a short one as etcd does.</summary>
    internal int BodyBytesMax { get; init; } = 64 * 1024;
}
