using System.ComponentModel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>Lists the requests and responses of gateways.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GatewayWire
{
    internal static readonly Shape<string> LineCodec = new("line", (v, w) => w.Text(1, v), r => r.Text(1));

    public static IEnumerable<Manifest> Manifests => [.. Requests, .. Replies];

    private static IEnumerable<Manifest> Requests =>
        [
            MakeDirectory.Manifest,
            RemoveFile.Manifest,
            RemoveDirectory.Manifest,
            Rename.Manifest,
            OpenWrite.Manifest,
            AdjustReplicas.Manifest,
            VerifyReplicas.Manifest,
            CopyReplica.Manifest,
            ChangeLayout.Manifest,
            ConvertFile.Manifest,
            DropReplica.Manifest,
            OpenRead.Manifest,
            List.Manifest,
            Stat.Manifest,
            Inform.Manifest,
            ListFilesystems.Manifest,
            ListNodes.Manifest,
            ListGroups.Manifest,
            ListSpaces.Manifest,
            AskStatistics.Manifest,
            MoveMaster.Manifest,
            SetMasterFailover.Manifest,
            ClearMasterLog.Manifest,
            ReadMasterLog.Manifest,
            AskVersion.Manifest,
        ];

    private static IEnumerable<Manifest> Replies =>
        [
            Done.Manifest,
            Refused.Manifest,
            Unknown.Manifest,
            Arranged.Manifest,
            Redirect.Manifest,
            Listing.Manifest,
            Status.Manifest,
            FileInformation.Manifest,
            DirectoryInformation.Manifest,
            Filesystems.Manifest,
            Nodes.Manifest,
            Groups.Manifest,
            Spaces.Manifest,
            Statistics.Manifest,
            MasterMoved.Manifest,
            MasterLog.Manifest,
            InstanceVersion.Manifest,
        ];

    public static IEnumerable<Manifest> TreeManifests =>
        [
            RemoveTree.Manifest,
            CheckNamespace.Manifest,
            Find.Manifest,
            Acknowledge.Manifest,
            Abandon.Manifest,
            TreePart.Manifest,
            TreeDone.Manifest,
        ];
}
