using System.Text;
using Akka.Configuration;
using Eos.Kernel;

namespace Eos.Remoting;

/// <summary>Reads and writes the key file, which is configuration of the engine.</summary>
internal static class KeyFile
{
    public const string ClientKey = "akka.remote.embedded.client-key";
    public const string NextKey = "akka.remote.embedded.next-key";

    /// <summary>The setting that says which file a system's keys come from, so that it follows its changes.</summary>
    public const string PathKey = "akka.remote.embedded.key-file";

    /// <exception cref="ConfigurationException">It is damaged, or holds no client key.</exception>
    public static Config Read(string path)
    {
        var keys = Parse(path, File.ReadAllText(path));
        return keys.GetString(ClientKey) is { Length: > 0 }
            ? keys
            : throw new ConfigurationException($"{path} has no {ClientKey}");
    }

    /// <summary>Creates it with a new key, for its owner only.</summary>
    /// <param name="more">Further lines.</param>
    public static void Create(string path, string more)
    {
        var text = $"""
            # Whoever has this key may join the instance as a node, and act in any user's name. Keep it secret.
            {ClientKey} = "{ClusterKey.NewSecret()}"
            {more}
            """;
        Write(path, text, overwrite: false);
    }

    /// <summary>Gives it these keys, on stable storage. Its other lines stay, and so does a link to it.</summary>
    public static void Replace(string path, string current, string? next)
    {
        var lines = File.ReadAllLines(path).Where(line => !Sets(line, ClientKey) && !Sets(line, NextKey)).ToList();
        lines.Add(Line(ClientKey, current));
        if (next is not null)
            lines.Add(Line(NextKey, next));
        Write(TargetOf(path), string.Concat(lines.Select(line => line + "\n")), overwrite: true);

        static bool Sets(string line, string key) => line.TrimStart().StartsWith(key, StringComparison.Ordinal);
    }

    /// <summary>When its bytes were written, also behind a link.</summary>
    public static DateTime WrittenAt(string path) => File.GetLastWriteTimeUtc(TargetOf(path));

    public static string Line(string key, string value) =>
        $"{key} = \"{value.Replace("\\", "\\\\").Replace("\"", "\\\"")}\"";

    private static string TargetOf(string path) =>
        File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path;

    /// <summary>The parser has no one kind of error for text that it can't read.</summary>
    private static Config Parse(string path, string text)
    {
        try
        {
            return ConfigurationFactory.ParseString(text.ReplaceLineEndings("\n"));
        }
        catch (Exception e)
        {
            throw new ConfigurationException($"{path} is no key file: {e.Message.ReplaceLineEndings(" ")}", e);
        }
    }

    /// <summary>For its owner only, and on stable storage.</summary>
    public static void Write(string path, string text, bool overwrite)
    {
        var part = $"{path}.{Environment.ProcessId}.part";
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        try
        {
            using (var file = new FileStream(part, options))
            {
                file.Write(Encoding.UTF8.GetBytes(text));
                file.Flush();
                StableStorage.FlushFile(file.SafeFileHandle, part);
            }
            File.Move(part, path, overwrite);
        }
        finally
        {
            File.Delete(part);
        }
        StableStorage.FlushFolder(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }
}
