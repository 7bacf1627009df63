using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>token</c>, which issues a token for paths or shows a token's contents. Root can issue any token. Other
/// users need to own the directory or have the ACL flag <c>t</c>, and their tokens carry their own name and at most
/// their own permissions.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TokenOperation(Administer request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    private const string DefaultPermission = "rx";

    public static readonly AdminVerb[] Verbs =
    [
        new("token", "", AdminRight.Everybody, f =>
            AdminVerdict.Run(facts => new TokenOperation(f.Request, f.Who, facts))
        ),
    ];

    protected override async Task<IFinal> RunAsync()
    {
        if (Option("token") is { Length: > 0 } text)
            return Show(text);
        var (draft, bad) = Draft();
        if (bad is not null)
            return Refuse(bad);
        if (Caller.Token is not null)
            return Refuse(Errno.NotPermitted, "a token cannot be used to issue another token");
        if (!Who.IsRoot)
            foreach (var path in draft.Paths)
                if (await CheckRightsAsync(path, draft) is { } refused)
                    return refused;
        var (token, end) = await BindAsync(draft);
        if (end is not null)
            return end;
        var uid = Facts.Users().Uid(token.Owner) ?? Who.Uid;

        token = token with
        {
            Lineage = Lineage.Join(Lineage.Derive(Who, uid, Facts.Instance()), IssuedToken.IdOf(token)),
        };
        var recording = await IssuedToken.RecordAsync(Context, uid, token, Facts);
        if (recording == TokenRecording.TooMany)
            return Refuse(
                Errno.QuotaExceeded,
                "a user can have about 60,000 valid tokens; wait until some expire, or run 'eos user revoke --all'"
            );
        if (recording == TokenRecording.NoResponse)
            return new Unknown(Op, "the token could not be recorded: the metadata store does not respond");
        return new Report(Op, [], [SignedToken.Sign(token, Facts.TokenKey())]);
    }

    /// <summary>Adds the currently resolved paths, and the owner of their directory, to the token.</summary>
    private async Task<Result<EosToken>> BindAsync(EosToken draft)
    {
        var tracer = new PathTracer(request.Head, Who, Facts, Context);
        var real = new List<string>();
        var owners = new HashSet<Owner?>();
        foreach (var text in draft.Paths)
        {
            var path = EosPath.Parse(text).Path!;
            var isDirectory = text.EndsWith('/') || path.IsRoot;
            var traced = await tracer.TraceAsync(isDirectory ? path : path.Parent);
            if (traced.ForeignLink is { } link)
                return Refuse(
                    Errno.NotPermitted,
                    $"{link}: is a symbolic link of another user; specify its target instead"
                );
            real.Add(isDirectory ? $"{traced.Real}".TrimEnd('/') + "/" : $"{traced.Real.Child(path.Name)}");
            owners.Add(OwnerOf(traced));
        }

        var isForUser = Who.IsRoot && owners.Count == 1 && Facts.Users().Uid(draft.Owner) != 0;
        return draft with { RealPaths = [.. real], DirectoryOwner = isForUser ? owners.Single() : null };
    }

    /// <summary>Returns the directory's owner, or null if that is root or cannot reach it to move files in.</summary>
    private Owner? OwnerOf(TracedPath traced)
    {
        if (traced.Directories is not [.., { Owner: { Uid: not 0 } owner }])
            return null;
        var user = Mapping.WithGroups(owner.Uid, owner.Gid, Facts.Users());
        var caller = Caller.As(user);
        return traced.Directories.All(directory =>
            Facts.AuthorizeWithoutPath(caller, EntryAction.Enter, directory) is null
        )
            ? owner
            : null;
    }

    private IFinal Show(string text)
    {
        var (token, refusal) = Facts.OpenToken(text);
        return token is null ? Refuse(refusal!) : new Report(Op, [], [.. TokenText.Lines(token)]);
    }

    private (EosToken Draft, Refusal? Bad) Draft()
    {
        var permission = Option("permission") is { Length: > 0 } given ? given : DefaultPermission;
        ImmutableArray<string> paths =
        [
            .. Option("path").Split("://:", StringSplitOptions.RemoveEmptyEntries).Select(Normalize),
        ];
        var origins = Option("origin").Split('\n', StringSplitOptions.RemoveEmptyEntries).ToImmutableArray();
        var generation = TokenRules.GenerationOf(Facts.View().Configuration);
        var draft = new EosToken(
            permission,
            default,
            Who.IsRoot ? Option("owner") : Who.Name,
            Who.IsRoot ? Option("group") : "",
            generation,
            paths,
            request.Options.ContainsKey("tree"),
            origins,
            Facts.NewOp().ToString(),
            Who.Name
        );
        if (generation == 0)
            return No(Errno.AccessDenied, "tokens are disabled: space.token.generation is 0");
        if (!Digits.TryParse(Option("expires"), out long seconds) || seconds > uint.MaxValue)
            return No(Errno.Invalid, "--expires takes seconds since 1970, or a duration such as 30d");
        var expires = Instant.From(DateTimeOffset.FromUnixTimeSeconds(seconds));
        if (expires <= Facts.Now)
            return No(Errno.Invalid, "the expiry time of the token must be in the future");
        if (paths.IsEmpty || paths.Any(p => EosPath.Parse(p).Refusal is not null))
            return No(Errno.Invalid, "--path takes an absolute path, or several separated by ://:");
        if (AclText.ParseFlags(permission, isUser: false) is null)
            return No(Errno.Invalid, $"'{permission}' is not a valid set of ACL flags");
        if (origins.FirstOrDefault(o => !SignedToken.IsOrigin(o)) is { } origin)
            return No(
                Errno.Invalid,
                $"'{origin}' is not a valid origin; use three regular expressions in the form host#name#protocol"
            );
        return (draft with { Expires = expires }, null);

        (EosToken, Refusal?) No(Errno why, string text) => (draft, new Refusal(why, text));
    }

    /// <summary>
    /// Checks that the caller may issue tokens for a directory (for a file, its parent) and has every permission that
    /// the token grants.
    /// </summary>
    private async Task<IFinal?> CheckRightsAsync(string text, EosToken draft)
    {
        var (path, refused) = await ParseAsync(text);
        if (refused is not null)
            return refused;
        var directory = text.EndsWith('/') || path.IsRoot ? path : path.Parent;
        var (place, end) = await GetCachedDirectoryAsync(directory);
        if (end is not null)
            return end;
        if (!TokenRules.MayIssue(Caller, place.Record))
            return Refuse(
                Errno.NotPermitted,
                $"{directory}: only the owner and users with 't' in sys.acl can issue tokens"
            );
        if (TokenRules.Exceeds(Caller, place.Record, draft.Permission))
            return Refuse(Errno.NotPermitted, $"{directory}: the token would grant more permissions than you have");
        return null;
    }

    /// <summary>Normalizes a path to the form in which request paths are compared with it.</summary>
    private static string Normalize(string text)
    {
        if (EosPath.Parse(text).Path is not { IsRoot: false } path)
            return text;
        return path.MustBeDirectory ? $"{path}/" : $"{path}";
    }

    private string Option(string name) => request.Options.GetValueOrDefault(name, "");
}
