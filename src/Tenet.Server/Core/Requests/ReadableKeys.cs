using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;
using Tenet.State.Auth;

namespace Tenet.Server.Requests;

/// <summary>The right to a list of changes: its caller must be allowed to read some of its keys, and gets only those.</summary>
internal static class ReadableKeys
{
    /// <summary>Null if the user may read a part of the range.</summary>
    public static EtcdError? Check(ChangesRequest request, AuthView users, AuthIdentity who) => Find(request, users, who, out _);

    /// <summary>Null if the user may still read every part that it could read before a change of users.</summary>
    public static EtcdError? CheckKept(ChangesRequest request, AuthView before, AuthView users, AuthIdentity who)
    {
        Find(request, before, who, out List<(byte[] Start, byte[] End)> parts);
        return parts.Select(part => users.CheckRead(who, part.Start, part.End is [] ? [0] : part.End)).FirstOrDefault(static refusal => refusal is not null);
    }

    private static EtcdError? Find(ChangesRequest request, AuthView users, AuthIdentity who, out List<(byte[] Start, byte[] End)> parts)
    {
        byte[] end = request.RangeEnd.Span switch
        {
            [] => [.. request.Key.Span, 0],
            [0] => [],
            var given => given.ToArray(),
        };
        return users.FindReadable(who, request.Key.ToByteArray(), end, out parts);
    }
}
