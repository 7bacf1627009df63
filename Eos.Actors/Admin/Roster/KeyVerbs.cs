using Eos.Fst;
using Eos.Kernel;
using Eos.Remoting;
using Eos.Roster;
using static Eos.Admin.AdminVerdict;
using static Eos.Admin.RosterResponses;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>key rotate|retire|status</c>, which replace the cluster and signing keys without downtime.
/// </summary>
internal static class KeyVerbs
{
    public static readonly AdminVerb[] All =
    [
        new("key", "rotate", AdminRight.Root, f => new Consult(roster => Rotate(roster, f.Has(Continued)))),
        new("key", "retire", AdminRight.Root, f =>
            Look(RosterState.JoinRows, joins => new Consult(roster => Retire(roster, f, joins.Keys)))
        ),
        new("key", "status", AdminRight.Root, _ => new Consult(Status)),
    ];

    private static AdminVerdict Rotate(RosterState roster, bool isContinued)
    {
        var signing = roster.SigningKeys!;
        return roster.Rotation switch
        {
            { Step: RotationStep.Offered } offered => ActivateKeys(roster, offered, signing),
            { Step: RotationStep.InUse } when !isContinued => Refuse(
                Errno.Busy,
                "the keys from before the last rotation are still valid; run 'eos key retire' first"
            ),
            not null when isContinued => WaitForSigners(roster) ?? ReportRotated(roster),
            _ => WaitForRetirement(roster) ?? DistributeKeys(roster, signing),
        };
    }

    private static AdminVerdict DistributeKeys(RosterState roster, CapabilityKeys signing)
    {
        var key = new ClusterKey(ClusterKey.NewSecret());
        var old = roster.Running.Select(info => info.ClusterKeys.Fingerprints.Last()).Distinct();
        var rotation = new KeyRotation(RotationStep.Offered, [.. old], key.Fingerprint, key.Secret);
        var both = signing with { Previous = CapabilityKeyText.Next(signing).Current };
        return Begin(
            RevisionOf(RosterState.Write(rotation, both), "offer new keys"),
            "waiting for the nodes to store the new keys"
        );
    }

    /// <summary>Switches to the new signing key once all running nodes accept it. Others read it at startup.</summary>
    private static AdminVerdict ActivateKeys(RosterState roster, KeyRotation rotation, CapabilityKeys signing)
    {
        var next = signing.Previous!;
        var rows = RosterState.Write(rotation with { Step = RotationStep.InUse }, new(next, signing.Current));
        return WaitForNodes(
            roster,
            info => rotation.IsIn(info.ClusterKeys) && info.SecondKeyId == next.Id,
            "store the new keys"
        ) ?? Begin(RevisionOf(rows, "use the new keys"), "waiting for the nodes to sign with the new key");
    }

    private static AdminVerdict ReportRotated(RosterState roster) =>
        Say([
            "success: the new keys are in use, and the old ones are still valid",
            .. roster.Offline.Select(info => $"{info.Name} is offline and will get the new keys when it starts"),
            "Give administrators a new copy of a node's keytab, issue tokens again, then run 'eos key retire'.",
        ]);

    private static AdminVerdict Retire(RosterState roster, AdminFacts f, IEnumerable<string> joinTokens)
    {
        switch (roster.Rotation)
        {
            case null:
                return Refuse(Errno.Invalid, "there are no old keys; run 'eos key rotate' first");
            case { Step: RotationStep.Offered }:
                return Refuse(Errno.Busy, "the rotation is not complete; run 'eos key rotate' again");
            case { Step: RotationStep.Retired }:
                return WaitForRetirement(roster) ?? Say("success: only the new keys are valid");
        }

        var rotation = roster.Rotation;
        var lacking = roster.NodeInfos.Where(info => !rotation.IsIn(info.ClusterKeys)).ToList();
        if (lacking.Except(roster.Running).ToList() is { Count: > 0 } away)
            return RejectForOfflineNodes(away, "an offline node lacks the new key and would be unable to rejoin");
        if (lacking.Count > 0)
            return Refuse(
                Errno.Busy,
                $"the new key is not in the keytab of {NamesOf(lacking)}; copy the keytab of another node there"
            );

        var retired = rotation with { Step = RotationStep.Retired, Secret = "" };
        var rows = RosterState.Write(retired, roster.SigningKeys! with { Previous = null });

        // The old keys could have been used to create join tokens and console sessions, and both expose the new keys.
        var change = joinTokens.Aggregate(RevisionOf(rows, "retire the old keys"), (all, row) => all.AndRow(row, null));
        return WaitForSigners(roster)
            ?? Begin(
                CredentialRules.EndLinkedSessions(change, f.Instance, f.Now),
                "waiting for the nodes to drop the old keys"
            );
    }

    private static AdminVerdict? WaitForSigners(RosterState roster) =>
        WaitForNodes(roster, info => info.SigningKeyId == roster.SigningKeys!.Current.Id, "sign with the new key");

    private static AdminVerdict? WaitForRetirement(RosterState roster) =>
        WaitForNodes(roster, info => !HasBothKeys(roster, info) && info.SecondKeyId == 0, "drop the old keys");

    private static bool HasBothKeys(RosterState roster, NodeInfo info) =>
        roster.Rotation?.IsIn(info.ClusterKeys) == true && info.ClusterKeys.Fingerprints.Count() > 1;

    private static AdminVerdict Status(RosterState roster)
    {
        var (state, text) = roster.Rotation?.Step switch
        {
            RotationStep.Offered => ("rotating", "a rotation is not complete: run 'eos key rotate' again"),
            RotationStep.InUse => ("rotated", "the old keys are still valid: run 'eos key retire'"),
            _ => ("settled", "only the current keys are valid"),
        };
        return Rows(
            [
                AdminRecord.Empty.Add("type", "summary").Add("state", state),
                .. roster.NodeInfos.Select(info =>
                    RecordOf(roster, info).Add("keys", KeysOf(info)).Add("signs", (ulong)info.SigningKeyId)
                ),
            ],
            [
                text,
                .. roster.NodeInfos.Select(info =>
                    LineOf(roster, info, $"cluster key {KeysOf(info)}, signing key {info.SigningKeyId}")
                ),
            ]
        );

        static string KeysOf(NodeInfo info) => string.Join('+', info.ClusterKeys.Fingerprints.Select(key => key[..8]));
    }
}
