using System.Text;
using Akka.Configuration;
using Eos.Kernel;

namespace Eos.Remoting;

/// <summary>Reads and writes the key file, which holds Akka settings in HOCON.</summary>
internal static class KeyFile
{
    public const string ClientKey = "akka.remote.embedded.client-key";
    public const string NextKey = "akka.remote.embedded.next-key";

    /// <summary>The setting that names the key file, so that a running system can reload its keys.</summary>
    public const string PathKey = "akka.remote.embedded.key-file";

    /// <exception cref="ConfigurationException">The file is damaged or has no client key.</exception>
    public static Config Read(string path)
    {
        var keys = Parse(path, File.ReadAllText(path));
        return keys.GetString(ClientKey) is { Length: > 0 }
            ? keys
            : throw new ConfigurationException($"{path} has no {ClientKey}");
    }

    /// <summary>Creates a key file with a new key, accessible only to its owner.</summary>
    /// <param name="more">Additional lines to write.</param>
    public static void Create(string path, string more)
    {
        var text = $"""
            # Whoever has this key may join the instance as a node, and act in any user's name. Keep it secret.
            {ClientKey} = "{ClusterKey.NewSecret()}"
            {more}
            """;
        Write(path, text, overwrite: false);
    }

    /// <summary>Durably replaces the keys in a key file, preserving other lines and any symbolic link.</summary>
    public static void Replace(string path, string current, string? next)
    {
        var lines = File.ReadAllLines(path).Where(line => !Sets(line, ClientKey) && !Sets(line, NextKey)).ToList();
        lines.Add(Line(ClientKey, current));
        if (next is not null)
            lines.Add(Line(NextKey, next));
        Write(TargetOf(path), string.Concat(lines.Select(line => line + "\n")), overwrite: true);

        static bool Sets(string line, string key) => line.TrimStart().StartsWith(key, StringComparison.Ordinal);
    }

    /// <summary>Returns the file's last write time, following symbolic links.</summary>
    public static DateTime WrittenAt(string path) => File.GetLastWriteTimeUtc(TargetOf(path));

    public static string Line(string key, string value) =>
        $"{key} = \"{value.Replace("\\", "\\\\").Replace("\"", "\\\"")}\"";

    private static string TargetOf(string path) =>
        File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path;

    /// <summary>Parses a key file. Catches all exceptions, since the parser throws several types.</summary>
    private static Config Parse(string path, string text)
    {
        try
        {
            return ConfigurationFactory.ParseString(text.ReplaceLineEndings("\n"));
        }
        catch (Exception e)
        {
            throw new ConfigurationException($"{path} is not a valid key file: {ErrorText.OfHocon(e)}", e);
        }
    }

    /// <summary>Writes a file atomically and durably, accessible only to its owner.</summary>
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
