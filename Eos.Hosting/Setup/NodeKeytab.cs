using Akka.Configuration;
using Eos.Host.Authentication;
using Eos.Remoting;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>Manages a node's keytab, which holds the secrets that all nodes of an instance share.</summary>
internal static class NodeKeytab
{
    private const string AuthorityKey = "eos.authority-key";

    /// <summary>
    /// Returns the settings in the keytab. The first node of an instance creates the keytab, with a Redis password
    /// unless <c>eos.resp.open</c> is on.
    /// </summary>
    /// <param name="settings">The node's settings that take precedence over the keytab.</param>
    public static Config OpenOrCreate(DataFolder folder, Config settings)
    {
        if (!File.Exists(folder.Keytab))
            KeyFile.Create(
                folder.Keytab,
                (new Settings(settings, "eos.resp").Flag("open") ? "" : RedisLines()) + AuthorityLines(folder, settings)
            );
        var keytab = KeyFile.Read(folder.Keytab);
        if (settings.HasPath(KeyFile.ClientKey))
            return keytab;
        var source = KeyFile.Line(KeyFile.PathKey, Path.GetFullPath(folder.Keytab));
        return ConfigurationFactory.ParseString(source).WithFallback(keytab);
    }

    public static void Create(string path, bool hasRedisPassword) =>
        KeyFile.Create(path, hasRedisPassword ? RedisLines() : "");

    /// <summary>Returns empty settings if the keytab is unusable. <see cref="OpenOrCreate"/> reports why.</summary>
    public static Config ReadIfUsable(string dataFolder)
    {
        try
        {
            return KeyFile.Read(Path.Combine(dataFolder, "keytab"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ConfigurationException)
        {
            return Config.Empty;
        }
    }

    /// <summary>Returns the private key of the instance's certificate authority, if the keytab has it.</summary>
    public static string? AuthorityKeyIn(string dataFolder) => ReadIfUsable(dataFolder).GetString(AuthorityKey);

    /// <summary>Nodes with a list of members do not join, so the keytab is all that they get from the first.</summary>
    private static string AuthorityLines(DataFolder folder, Config settings) =>
        new Settings(settings, "eos.qdb").Texts("members").Any() && InstanceAuthority.Exists(folder.Authority)
            ? "# Whoever has this key may pose as a node to the instance's clients.\n"
                + $"{KeyFile.Line(AuthorityKey, InstanceAuthority.Read(folder.Authority).ExportKey())}\n"
            : "";

    /// <summary>Checks whether any Redis client needs no password, although <c>eos.resp.open</c> is off.</summary>
    /// <param name="onLoopback">Whether to check for a port that listens only on loopback, or for any other.</param>
    public static bool LeavesRedisOpen(Config settings, bool onLoopback)
    {
        var resp = new Settings(settings, "eos.resp");
        var hasPassword = resp.Text("password").Length + resp.Text("password-file").Length > 0;
        var isProtected = hasPassword && resp.Flag("require-password-for-localhost");
        return !isProtected && !resp.Flag("open") && HostSettings.IsLoopback(resp.Text("bind")) == onLoopback;
    }

    private static string RedisLines() =>
        $"""
            # Whoever has this password may remove members of the metadata store.
            eos.resp.password = "{ClusterKey.NewSecret()}"
            eos.resp.require-password-for-localhost = on

            """;
}
