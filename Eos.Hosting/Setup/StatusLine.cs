namespace Eos.Host;

/// <summary>The last status that a node wrote to <c>node.status</c>: its name, then key=value pairs.</summary>
internal sealed record StatusLine(string Text)
{
    public const string FileName = "node.status";

    /// <summary>The value of a key, or null if the key is absent.</summary>
    public string? this[string key] =>
        Text.Split(' ')
            .FirstOrDefault(text => text.StartsWith($"{key}=", StringComparison.Ordinal))
            ?[(key.Length + 1)..];

    /// <summary>Reads the status file. Returns null if it is missing, empty or unreadable.</summary>
    public static StatusLine? Read(string data, string file = FileName)
    {
        try
        {
            var path = Path.Combine(data, file);
            return File.Exists(path) && File.ReadAllText(path).Trim() is { Length: > 0 } text
                ? new StatusLine(text)
                : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Returns the port of the address under a key, or null if there is none.</summary>
    public int? PortOf(string key) =>
        this[key] is { } place && int.TryParse(place.AsSpan(place.LastIndexOf(':') + 1), out var port) ? port : null;
}
