using System.Collections.Immutable;
using Eos.Api;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>Converts between the extended attributes of a synced entry and those that Eos stores.</summary>
internal static class StoredAttributes
{
    /// <summary>The prefix that replaces <c>user.</c> in attributes that would otherwise take effect in Eos.</summary>
    private const string ImportedPrefix = "user.imported.";

    public static ImmutableSortedDictionary<string, string> ToStored(
        ImmutableSortedDictionary<string, string> attributes
    ) =>
        NoOptions.AddRange(
            attributes.Select(one =>
                KeyValuePair.Create(
                    PosixAcl.IsKey(one.Key)
                    || (AttributeKeys.IsPlain(one.Key) && !one.Key.StartsWith(ImportedPrefix, StringComparison.Ordinal))
                        ? one.Key
                        : ImportedPrefix + one.Key["user.".Length..],
                    one.Value
                )
            )
        );

    public static ImmutableSortedDictionary<string, string> FromStored(
        ImmutableSortedDictionary<string, string> stored,
        uint mode
    )
    {
        var attributes = NoOptions.SetItems(
            from one in stored
            where one.Key == PosixAcl.DefaultKey || AttributeKeys.IsPlain(one.Key)
            select KeyValuePair.Create(
                one.Key.StartsWith(ImportedPrefix, StringComparison.Ordinal)
                    ? $"user.{one.Key[ImportedPrefix.Length..]}"
                    : one.Key,
                one.Value
            )
        );
        return PosixAcl.Of(stored, mode) is { } acl ? attributes.Add(PosixAcl.AccessKey, $"{acl}") : attributes;
    }
}
