using Eos.Admin;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Roster;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Accounts;

public sealed class AccountBackupTests
{
    private readonly NamespaceInMemory _eos = new();

    [Fact]
    public void A_restored_signing_key_signs_and_the_one_that_it_replaces_is_still_accepted()
    {
        var (lost, fresh) = (CapabilityKeyText.Next(null), CapabilityKeyText.Next(null));
        var export = Assert.IsType<AdminVerdict.Read>(Decide("accounts", [])).Decide(NoOptions);
        var header = Consult<AdminVerdict.Tell>(export, lost).Lines[0];

        var revision = Consult<AdminVerdict.Alter>(Decide("load", [header]), fresh).Revise(_eos.Instance.State);

        var keys = CapabilityKeyText.Read(revision.Rows[CapabilityKeyBook.Key]!)!;
        Assert.Equal(lost.Current.Secret.ToArray(), keys.Current.Secret.ToArray());
        Assert.Equal(fresh.Current.Secret.ToArray(), keys.Previous?.Secret.ToArray());
    }

    private static T Consult<T>(AdminVerdict verdict, CapabilityKeys keys) =>
        Assert.IsType<T>(
            Assert.IsType<AdminVerdict.Consult>(verdict).Decide(new(1, [], []) { Store = "store", SigningKeys = keys })
        );

    private AdminVerdict Decide(string verb, string[] arguments)
    {
        var request = new Administer(_eos.Head(), "backup", verb, [.. arguments], NoOptions.Add("last", ""));
        var root = VirtualIdentity.Nobody("localhost", "") with { Caller = Caller.Root };
        var facts = new AdminFacts(request, root, _eos.Instance.State, _eos.View, _eos.Now, _eos.Settings);
        return verb == "load" ? AccountBackup.Import(facts) : AccountBackup.Export(facts);
    }
}
