using System.Collections.Immutable;
using Eos.Api;
using Eos.Gateway;
using Eos.Identity;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Attributes that a directory takes from another one.</summary>
public partial class DirectoryClient
{
    /// <summary>False: asks for what directories have themselves, and without end also on the way there.</summary>
    private bool FollowsAttributeLinks { get; init; } = true;

    /// <summary>
    /// Has the attributes of the directory to which this one is linked come with the caller from now on.
    /// </summary>
    protected Task LearnLinkAsync(DirectoryRecord record) =>
        FollowsAttributeLinks && AttributeRules.MissingLink(Caller, record) is { } link
            ? LearnLinkAsync(link)
            : Task.CompletedTask;

    private protected async Task LearnLinkAsync(string link)
    {
        var attributes = await ReadLinkedAsync(link);
        _caller = Caller with
        {
            Links =
            [
                .. Caller.Links,
                new LinkedAttribute(link, "", ""),
                .. attributes.Select(a => new LinkedAttribute(link, a.Key, a.Value)),
            ],
        };
    }

    /// <summary>
    /// What the directory has that others are linked to. Whoever may ask for those need not be able to see it.
    /// </summary>
    private async Task<ImmutableSortedDictionary<string, string>> ReadLinkedAsync(string link)
    {
        var none = ImmutableSortedDictionary<string, string>.Empty;
        if (EosPath.Parse(link).Path is not { } path)
            return none;
        var nobody = new GatewayProtocol.Head(facts.NewOp(), 0, GatewayProtocol.Claim.Nobody);
        var keeper = new DirectoryClient(nobody, RecycleBin.Keeper, facts, Context) { FollowsAttributeLinks = false };
        var (place, end) = await keeper.KnowAsync(path);
        var all = end is null ? place.Record.Attributes : none;
        return all.RemoveRange(all.Keys.Where(key => key == AttributeRules.LinkKey || DavRules.IsKey(key)));
    }

    /// <summary>
    /// Which attributes count in a directory: its own, below them those of the directory that
    /// <see cref="AttributeRules.LinkKey"/> names (one that is not there adds none), and those of its space.
    /// </summary>
    protected async Task<ImmutableSortedDictionary<string, string>> EffectiveAsync(DirectoryRecord record)
    {
        await LearnLinkAsync(record);
        var all = AttributeRules.Effective(Caller, record);
        var space = SpaceAttributes.SpaceOf(all);
        return SpaceAttributes.Over(
            all,
            facts.View().Configuration.Attributes(space.Length > 0 ? space : facts.Settings.Usual.Space)
        );
    }

    /// <summary>
    /// Walks down to a directory and learns its attributes, with those that it takes from another one.
    /// </summary>
    protected async Task<Result<KnownPlace>> KnowEffectiveAsync(EosPath path, int links = 0)
    {
        var (place, end) = await KnowAsync(path, links);
        if (end is not null)
            return new(end);
        var attributes = await EffectiveAsync(place.Record);
        return ReferenceEquals(attributes, place.Record.Attributes)
            ? place
            : place with
            {
                Record = place.Record with { Attributes = attributes },
            };
    }

    /// <summary>The directory that an attribute link names.</summary>
    protected async Task<Result<DirectoryRecord>> FindLinkedAsync(string text)
    {
        var (path, end) = await ParseAsync(text);
        if (end is not null)
            return new(end);
        (var place, end) = await KnowAsync(path);
        if (end is not null)
            return new(end);
        return Limits.Look(place.Path) is { } limit ? Refuse(limit) : place.Record;
    }
}
