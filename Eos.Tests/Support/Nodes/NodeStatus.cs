namespace Eos.Tests.Support;

/// <summary>The status line of key=value pairs that a node writes once it is up.</summary>
internal sealed record NodeStatus(IReadOnlyDictionary<string, string> Values)
{
    public string Remoting => Values["remoting"];
    public string Http => Values["http"];
    public string Dav => Values["dav"];
    public string S3 => Values["s3"];
    public string Fst => Values["fst"];

    /// <summary>Reads the status file. Returns null if the node is not up yet.</summary>
    public static NodeStatus? Read(string file)
    {
        if (!File.Exists(file))
            return null;
        var values = File.ReadAllText(file)
            .Split((char[])[' ', '\n'], StringSplitOptions.RemoveEmptyEntries)
            .Where(w => w.Contains('='))
            .ToDictionary(w => w[..w.IndexOf('=')], w => w[(w.IndexOf('=') + 1)..]);
        return values.GetValueOrDefault("state") == "up" ? new NodeStatus(values) : null;
    }
}
