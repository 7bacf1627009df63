using Eos.Gateway;
using Eos.Identity;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Gateway;

/// <summary>Tests rules that apply to every gateway request type, including types added later.</summary>
public class RequestTests
{
    private static IEnumerable<Type> Requests =>
        typeof(IRequest)
            .Assembly.GetTypes()
            .Where(type => type is { IsAbstract: false } && type.IsAssignableTo(typeof(IRequest)));

    [Fact]
    public void Every_request_has_an_operation_unless_the_gateway_answers_it_directly()
    {
        var eos = new NamespaceInMemory();
        var who = VirtualIdentity.Nobody("h", "");
        var others = Requests.Where(type =>
            Routes.FindOperation((IRequest)Samples.Of(type, new Random(1)), who, eos.Facts) is null
        );
        Assert.Equal(
            [
                typeof(AskStatistics),
                typeof(AskVersion),
                typeof(Eos.Api.LeaseProtocol.AwaitRecall),
                typeof(ListFilesystems),
                typeof(ListGroups),
                typeof(ListNodes),
                typeof(ListSpaces),
            ],
            others.OrderBy(type => type.Name)
        );
    }

    /// <summary>Access rules and statistics in existing instances depend on these names.</summary>
    [Fact]
    public void Requests_keep_their_EOS_operation_names()
    {
        Type[] withSeveral = [typeof(CopyReplica), typeof(ChangeAttributes), typeof(Eos.Api.KeyProtocol.ChangeKey)];
        var names = Requests
            .Except(withSeveral)
            .Select(type => Routes.NameOf((IRequest)Samples.Of(type, new Random(1))))
            .Distinct()
            .Order(StringComparer.Ordinal);
        Assert.Equal(
            "Acl AdjustReplica Admin AttrLs AttrSet Changes CheckNamespace Chmod Chown Close Convert Describe "
                + "DropStripe FileInfo Find GetLock HoldFile Leases Link "
                + "ListFilesystems ListGroups ListNodes ListSpaces Ls Mkdir NsMaster NsStat OpenRead OpenUpdate "
                + "OpenWrite Prefetch Prepare Rename RenameWithSymlink RenewOpen Reopen "
                + "Rm RmDir RmTree SetLayout SetLock Stat Statvfs Symlink Tag Touch "
                + "Utimes VerifyStripe Version Workflow",
            string.Join(' ', names)
        );
    }
}
