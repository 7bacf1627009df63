using Eos.Admin;
using Eos.Gateway;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.SignOn;

/// <summary>A <see cref="LabInMemory"/> that admits <c>staff</c>, and suspends after ten days.</summary>
internal sealed class SignOnLab
{
    public const string Issuer = "https://login.example.org";

    public SignOnLab(bool isEnabled = true)
    {
        if (isEnabled)
            Admin("sso enable staff --days=10 --quota=5G");
    }

    public LabInMemory Users { get; } = new();

    public NamespaceInMemory Eos => Users.Eos;

    public InstanceState State => Eos.Instance.State;

    public AccountTable Accounts => AccountTable.Of(State);

    /// <param name="groups">The groups separated by spaces, or null if the claim is missing.</param>
    public static SignOnClaims Person(string name, string? groups = "staff") =>
        new($"{Issuer}#id-{name}", "")
        {
            UserName = name,
            Groups = groups is null ? null : [.. groups.Split(' ', StringSplitOptions.RemoveEmptyEntries)],
        };

    public Report Admin(string command) => Users.Run(Root, command);

    /// <summary>Builds the request that a node's endpoint sends for a sign-on.</summary>
    public Administer Request(SignOnClaims claims, string invitation = "")
    {
        var options = NoOptions
            .AddRange(claims.ToOptions().Select(option => KeyValuePair.Create(option.Key, option.Value)))
            .Add(SignOnNames.UnusedOption, string.Join(' ', SignOnNames.Candidates(claims)))
            .Add("code", invitation);
        return new(Eos.HeadOfAnother(), "login", "bind", [""], options);
    }

    public Account SignOn(SignOnClaims claims, string invitation = "")
    {
        var answer = Eos.Do(Request(claims, invitation));
        Assert.True(answer is Report, $"{answer}");
        return Accounts.User(((Report)answer).Records[0]["name"]!)!;
    }

    /// <summary>Returns the error of a sign-on that must fail.</summary>
    public string Denial(SignOnClaims claims, string invitation = "") =>
        Assert.IsType<Refused>(Eos.Do(Request(claims, invitation))).Text;

    public string Invite(string name) => Admin($"user invite {name}").Records[0]["code"]!;

    public string Show(string name, string field) => Admin($"user show {name}").Records[0][field] ?? "";

    /// <summary>Lets hours pass in which the provider is reachable.</summary>
    public void Pass(int days, int hours = 0)
    {
        for (var hour = 0; hour < 24 * days + hours; hour++)
        {
            Eos.Now += TimeSpan.FromHours(1);
            Admin("login count");
        }
    }

    /// <summary>Returns the error with which a gateway rejects the credentials, or null.</summary>
    public Refusal? Check(Claim claim)
    {
        var facts = Eos.Facts;
        var vid = VidBook.Parse(State.Section(VidBook.Section));
        return ClaimRules.Identify(claim, vid, facts.Users(), facts.SigningKeys()!, facts).Refusal;
    }

    public Refusal? Check(uint uid) => Check(Eos.Head(uid).Claim);

    public void Change(Func<InstanceState, Revision> revise) =>
        Assert.IsType<InstanceProtocol.Changed>(
            Eos.Instance.Answer(new InstanceProtocol.Change(Eos.Facts.NewOp(), revise), Eos.Now)
        );

    /// <summary>Adds users who are bound to the provider, but have no homes.</summary>
    public void AddBoundUsers(int count) =>
        Change(_ =>
            Enumerable
                .Range(0, count)
                .Select(n => new Account($"user{n}", 100_000 + (uint)n, 100) { Subject = $"{Issuer}#id-user{n}" })
                .Aggregate(Revision.None with { Note = "add users" }, AccountTable.Store)
        );
}
