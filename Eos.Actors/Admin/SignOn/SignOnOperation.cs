using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>login bind</c>: stores what <see cref="SignOnRules"/> decide, and creates the home of a new user. If
/// it is interrupted between the two steps, the user's next sign-on completes it.
/// </summary>
internal sealed class SignOnOperation(AdminFacts admin, OperationFacts facts)
    : Operation(admin.Request.Head, RecycleBin.Keeper, facts)
{
    public static readonly AdminVerb[] Verbs =
    [
        new("login", "bind", AdminRight.Root, f => AdminVerdict.Run(facts => new SignOnOperation(f, facts))),
    ];

    private readonly SignOnClaims _claims = SignOnClaims.From(admin);

    protected override async Task<IFinal> RunAsync()
    {
        // The gateway's copy may lack a change that another node has just made for the same person.
        var (state, end) = await ChangeAsync(Facts.NewOp(), _ => Revision.None);
        if (end is not null)
            return end;

        var rules = new SignOnRules(admin, _claims, FindInvited);
        List<string> names = [];
        if (rules.CreatesUser(state) && await AddUsableNamesAsync(names, state) is { } failed)
            return failed;

        var planned = rules.Revise(state, names);
        if (planned.Refusal is { } error)
            return Refuse(error);
        if (!planned.Values.IsEmpty)
        {
            var dormant = await DormantShares.FindAsync(state, planned, Facts, Context);
            (state, end) = await ChangeAsync(Op, now => dormant.EndWith(rules.Revise(now, names), now));
        }

        return end ?? await FinishAsync(state, planned.Note);
    }

    private Account? FindInvited(AccountTable accounts) =>
        Facts.SigningKeys() is { } keys ? InvitationCode.Open(admin.Option("code"), accounts, keys, admin.Now) : null;

    /// <summary>Adds the free names whose homes do not exist, since a new user must not inherit a directory.</summary>
    private async Task<IFinal?> AddUsableNamesAsync(List<string> names, InstanceState state)
    {
        var unused = admin.Option(SignOnNames.UnusedOption).Split(' ');
        foreach (var name in SignOnNames.Candidates(_claims).Intersect(unused))
        {
            var (home, end) = await ParseAsync(UserVerbs.DefaultHome(admin, name));
            if (end is not null)
                return end;
            (_, end) = await StatEntryAsync(home);
            if (end is null)
                continue;
            if (end is not Refused { Why: Errno.NoEntry })
                return end;

            var (parent, _) = await StatEntryAsync(home.Parent, follow: true);
            if (parent is FoundDirectory { Record: var record } && AccountOperation.IsReadOnly(record, state))
                return Refuse(Errno.ReadOnly, "no user was created, because the homes are in a mirror or demoted tree");
            names.Add(name);
        }

        return null;
    }

    private async Task<IFinal> FinishAsync(InstanceState state, string note)
    {
        if (_claims.Problem == GroupsProblem.UserInfoFailed)
            return Refuse(SignOnRules.UserInfoFailed);
        if (AccountTable.Of(state).UserOfSubject(_claims.Subject) is not { } user)
            return new Report(Op, [], []);
        if (SuspensionRules.Check(user.Uid, state) is { } suspended)
            return Refuse(suspended);
        if (user.AwaitsHome && await CreateHomeAsync(user, state) is { } failed)
            return failed;

        var isLogged = note.Length > 0 && SignOnTable.Of(state).Policy is not null;
        return new Report(Op, [LoginVerbs.RecordOf(user, user.SubjectId())], isLogged ? [note] : []);
    }

    private async Task<IFinal?> CreateHomeAsync(Account user, InstanceState state)
    {
        var options = SignOnTable.Of(state).Policy is { } policy
            ? NoOptions.Add("quota", policy.Quota).Add("files", policy.Files)
            : NoOptions;
        var request = admin.Request with { Noun = "user", Options = options };
        var context = admin with { Request = request, Instance = state };

        // If another node makes the directory first, the second attempt finds it and sets its quota.
        var made = await AttemptAsync();
        if (made is Refused { Why: Errno.Exists })
            made = await AttemptAsync();
        if (made is not Report)
            return made;

        var (_, end) = await ChangeAsync(Facts.NewOp(), now =>
            AccountTable.Of(now).User(user.Uid) is { AwaitsHome: true } waiting
                ? AccountTable.Store(
                    Revision.None with
                    {
                        Note = $"{user.Name} has a home",
                    },
                    waiting with
                    {
                        AwaitsHome = false,
                    }
                )
                : Revision.None
        );
        return end;

        Task<IFinal> AttemptAsync() =>
            new AccountOperation(context, Facts)
            {
                Directory = user.Home,
                OwnerIn = _ => new Api.Owner(user.Uid, user.Gid),
                Revise = (_, _) => Revision.None,
                Describe = (_, lines) => new Report(Op, [], lines),
            }.RunAsync(Context);
    }

    private async Task<Result<InstanceState>> ChangeAsync(OpId op, Func<InstanceState, Revision> revise) =>
        await Context.AskInstanceAsync(new InstanceProtocol.Change(op, revise)) switch
        {
            InstanceProtocol.Changed changed => changed.State,
            InstanceProtocol.NotChanged not => Refuse(not.Refusal),
            _ => new Result<InstanceState>(new Unknown(Op, "the metadata store does not respond")),
        };
}
