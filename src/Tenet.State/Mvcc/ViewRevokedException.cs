using Tenet.Protocol.Errors;

namespace Tenet.State.Mvcc;

/// <summary>Ends a read whose <see cref="PinnedView"/> is revoked. The apply thread reads without a view, so no write is left half done.</summary>
internal sealed class ViewRevokedException() : InvalidOperationException(LimitErrors.RevisionLost.Message);
