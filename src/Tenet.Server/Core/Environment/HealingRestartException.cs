namespace Tenet.Server;

/// <summary>Ends a member whose healing goes on at its next start. Nothing has failed.</summary>
internal sealed class HealingRestartException(string message) : Exception(message);
