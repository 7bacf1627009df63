using Akka.Configuration;
using Eos.Host.Http;

namespace Eos.Host;

/// <summary>
/// Supplies the defaults of a node in a container. Options, the configuration file and the settings saved in the data
/// folder all take precedence.
/// </summary>
internal static class ContainerDefaults
{
    /// <summary>The variable by which the image's entry point asks for these defaults.</summary>
    public const string Variable = "EOS_IN_CONTAINER";

    public const string PublicUrlVariable = "EOS_PUBLIC_URL";

    private const string RelayKey = "eos.http.relay-contents";

    /// <param name="variable">Returns an environment variable, or null if it is not set.</param>
    /// <exception cref="ConfigurationException">The public URL or the given settings are invalid.</exception>
    public static HostOptions Apply(HostOptions options, Func<string, string?> variable)
    {
        if (string.IsNullOrEmpty(variable(Variable)))
            return options;

        var given = NodeConfig.GivenOrSaved(options);
        var defaults = ForNetwork(options, given)
            .Concat(ForPublicUrl(variable(PublicUrlVariable) ?? ""))
            .Where(setting => !given.HasPath(setting.Key))
            .Select(setting => SettingsFile.ParseOverride($"{setting.Key}={setting.Value}"))
            .Aggregate(options.Embedded, (all, setting) => all.SafeWithFallback(setting));
        return options with { Embedded = defaults };
    }

    private static IEnumerable<(string Key, string Value)> ForNetwork(HostOptions options, Config given)
    {
        // Rootless engines forward the connections of other machines from the container's own address.
        yield return ("eos.http.own-address-is-local", "off");

        var hasHost = given.HasPath(NodeConfig.HostKey);
        if (!hasHost)
            yield return (NodeAddresses.BindKey, "0.0.0.0");

        // A redirect would name the data port by its number inside the container.
        var isFirst = options is { Token: null, Members.Count: 0 } && !given.HasPath("eos.qdb.members");
        if (isFirst && !hasHost)
            yield return (RelayKey, "on");
    }

    private static IEnumerable<(string Key, string Value)> ForPublicUrl(string text)
    {
        if (HttpSettings.ParseUrl(text, PublicUrlVariable) is not { } url)
            yield break;
        yield return ("eos.http.public-url", text);
        yield return ("eos.http.ssl.permitted-names", url.DnsSafeHost);
        yield return (RelayKey, "on");
    }
}
