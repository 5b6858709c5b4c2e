using Tenet.Client.Calls;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Undo.Reading;

/// <summary>The methods of <c>tenetpb.History</c>.</summary>
internal static class HistoryMethods
{
    public static ClientMethod<RevisionAtRequest, RevisionAtResponse> RevisionAt { get; } =
        ClientMethod.Of<RevisionAtRequest, RevisionAtResponse>("/tenetpb.History/RevisionAt");

    public static ClientMethod<TimesOfRequest, TimesOfResponse> TimesOf { get; } = ClientMethod.Of<TimesOfRequest, TimesOfResponse>("/tenetpb.History/TimesOf");

    public static ClientMethod<ArchivedRangeRequest, ArchivedRangeResponse> ArchivedRange { get; } =
        ClientMethod.Of<ArchivedRangeRequest, ArchivedRangeResponse>("/tenetpb.History/ArchivedRange");

    public static ClientMethod<ChangesRequest, ChangesResponse> Changes { get; } = ClientMethod.Of<ChangesRequest, ChangesResponse>("/tenetpb.History/Changes");
}
