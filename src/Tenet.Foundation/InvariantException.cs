namespace Tenet.Foundation;

/// <summary>An internal invariant is violated: a bug in the program. The owner of the member must stop it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class InvariantException(string message) : Exception(message);
