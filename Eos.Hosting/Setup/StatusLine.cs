namespace Eos.Host;

/// <summary>What a node has last written into `node.status`: its name, then words of key=value.</summary>
internal sealed record StatusLine(string Text)
{
    public const string FileName = "node.status";

    /// <summary>Null: it has no such key.</summary>
    public string? this[string key] =>
        Text.Split(' ')
            .FirstOrDefault(text => text.StartsWith($"{key}=", StringComparison.Ordinal))
            ?[(key.Length + 1)..];

    /// <summary>Null: there is no such file.</summary>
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

    /// <summary>The port of an address in it; null: there is none.</summary>
    public int? PortOf(string key) =>
        this[key] is { } place && int.TryParse(place.AsSpan(place.LastIndexOf(':') + 1), out var port) ? port : null;
}
