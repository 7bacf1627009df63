using System.Collections.Immutable;
using Eos.Gateway;

namespace Eos.Host.XRootD.Commands;

/// <summary>The key-value pairs of an EOS client's command, such as <c>mgm.cmd=ls&amp;mgm.path=/eos</c>.</summary>
internal sealed class CommandKeys
{
    /// <summary>The key prefixes. An <c>&amp;</c> that is not followed by one is part of the value.</summary>
    private static readonly string[] KeyPrefixes = ["mgm.", "eos.", "xrd.", "callback", "authz"];

    public CommandKeys(string query)
    {
        var values = GatewayProtocol.NoOptions.ToBuilder();
        for (var at = 0; at < query.Length; )
        {
            var end = EndOf(query, at);
            var equals = query.IndexOf('=', at, end - at);
            if (equals > 0)
                values[query[at..equals]] = query[(equals + 1)..end];
            at = end + 1;
        }
        All = values.ToImmutable();
    }

    public ImmutableSortedDictionary<string, string> All { get; }

    /// <summary>The raw value of a key, or empty if the key is absent.</summary>
    public string this[string key] => All.GetValueOrDefault(key, "");

    /// <summary>Returns a decoded value. Clients may escape <c>&amp;</c> as <c>#AND#</c>, or use base64.</summary>
    public string Text(string key) => ClientCommand.Decode(this[key].Replace("#AND#", "&", StringComparison.Ordinal));

    /// <summary>Returns a path value, decoding it if it is percent-encoded.</summary>
    public string Path(string key = "mgm.path") =>
        this[RootPath.EncodedKey].Length == 0 ? Text(key) : RootPath.Decode(this[key]);

    private static int EndOf(string query, int from)
    {
        for (var end = query.IndexOf('&', from); end >= 0; end = query.IndexOf('&', end + 1))
            if (KeyPrefixes.Any(key => string.CompareOrdinal(query, end + 1, key, 0, key.Length) == 0))
                return end;
        return query.Length;
    }
}
