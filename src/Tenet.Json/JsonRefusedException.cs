namespace Tenet.Json;

/// <summary>A body is not the JSON form of the expected message. The text has Go's wording and is sent to the caller.</summary>
internal sealed class JsonRefusedException(string message) : Exception(message);
