namespace Tenet.Rpc.Gateway;

/// <summary>A feature of one request, never of its connection: a browser sends the requests of all pages over the same one.</summary>
/// <param name="Name">The user that the request's certificate names.</param>
internal sealed record CertifiedCaller(string Name);
