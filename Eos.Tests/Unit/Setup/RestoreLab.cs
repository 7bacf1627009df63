using Eos.Fst;
using Eos.Host;
using Eos.Identity;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Unit.SignOn;
using static Eos.Kv.SystemProtocol;
using static Eos.Tests.Support.LabInMemory;
using Backup = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace Eos.Tests.Unit.Setup;

/// <summary>An instance with every kind of entitlement, which tests back up and restore.</summary>
public abstract class RestoreLab : IInstanceBook
{
    private protected const string Secret = "--secret=0123456789abcdef",
        Generation = "/config/eosdev/space/default#token.generation";

    private protected static readonly string Digest = new('a', 64),
        PasswordId = new('b', Api.Passwords.IdLength);

    private string _cluster = "first";

    private protected RestoreLab()
    {
        Lab.SignOn(SignOnLab.Person("mia"));
        Lab.Admin("user add chief --admin");
        Lab.Admin($"s3 key add --user=ann --id=own {Secret}");
        Lab.Admin($"s3 key add --team=lab --id=shared {Secret}");
        Lab.Admin($"password new laptop --user=bob --id={PasswordId} --digest={Digest}");
        Lab.Admin("s3 trust add jobs --issuer=https://issuer.example --audience=eos --subject=job --user=cem");
        Lab.Admin("team link lab physics optics");
        Lab.Admin($"login accept --code={Lab.Invite("bob")} --hash=first");
        Lab.Admin($"login begin bob --credential={Accounts.User(Bob)!.PasswordId()} --id=pc --digest={Digest}");
        Lab.Admin(
            $"login begin bob --credential={Accounts.User(Bob)!.PasswordId()} --id=tab --digest={Digest} --console"
        );
        Store.Set(VidBook.Section, $"{Cem}:gids", "100,200");
        Store.Set(VidBook.Section, "krb5:\"cem\":uid", $"{Cem}");
        Store.Set("global", Generation, "1");
        WriteRows(Revision.None.AndRow(CapabilityKeyBook.Key, CapabilityKeyText.Write(CapabilityKeyText.Next(null))));
        AddDigestKey();
    }

    private protected SignOnLab Lab { get; } = new();

    private protected int WritesLeft { get; set; } = int.MaxValue;

    private protected InstanceInMemory Store => Lab.Eos.Instance;

    private protected AccountTable Accounts => Lab.Accounts;

    Task<IAnswer> IInstanceBook.ReadAsync(ReadConfiguration question, TimeSpan within) =>
        Task.FromResult(Store.Configuration.Read(question));

    Task<IAnswer> IInstanceBook.WriteAsync(SetConfiguration entry, TimeSpan within) =>
        Task.FromResult(WritesLeft-- > 0 ? Store.Configuration.Set(entry, default) : new KvClient.Unknown("offline"));

    private protected Backup BackUp() => ((ConfigurationRead)Store.Configuration.Read(new("", null))).Values!;

    private protected CapabilityKeys SigningKeys() => CapabilityKeyText.Read(BackUp()[CapabilityKeyBook.Key])!;

    private protected void AddDigestKey() =>
        WriteRows(Revision.None.AndRow(DigestKey.Row, DigestKey.Create(SigningKeys())));

    /// <summary>Returns the digests of the entitlements that are in effect.</summary>
    private protected List<string> Live() =>
        [
            .. Entitlements
                .In(Store.State with { Sections = Store.State.Sections.Remove(AccountSections.Unrestored) })
                .Order(),
        ];

    private protected AccountSummary Summarize()
    {
        var keys = CapabilityKeyText.Read(BackUp().GetValueOrDefault(CapabilityKeyBook.Key, ""));
        return AccountSummary.Decode(
            AccountSummary.Of(Store.State, _cluster, Lab.Eos.Now, Entitlements.Of(keys)).Encode()
        )!;
    }

    private protected void WriteRows(Revision revision) =>
        Store.Answer(new InstanceProtocol.WriteRows(revision.Rows), Lab.Eos.Now);

    private protected void RollBack(Backup backup) =>
        WriteRows(
            BackUp()
                .Keys.Union(backup.Keys)
                .Aggregate(Revision.None, (all, key) => all.AndRow(key, backup.GetValueOrDefault(key)))
        );

    private protected Task RestoreAsync(Backup backup, params AccountSummary[] summaries)
    {
        RollBack(backup);
        _cluster += "-restored";
        return StartNodeAsync(summaries);
    }

    private protected async Task StartNodeAsync(params AccountSummary[] summaries)
    {
        var settings = new InstanceSettings(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1), 1000);
        await new RevocationRecovery(this, _cluster, settings, Lab.Eos).RunAsync(summaries, _cluster != "first");
        RollBack(BackUp()); // The gateway reads the result.
    }
}
