using System.Collections.Immutable;
using Eos.Client;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Operations;

/// <summary>What a gateway has chosen for an upload, before it sends anything to the disks or the directory.</summary>
internal sealed record PreparedUpload(
    ChangeTarget At,
    RequestOptions Options,
    DirectoryClient.KnownPlace Directory,
    LayoutChoice Choice,
    ImmutableArray<FsId> Chosen,
    UploadPlan Plan
);
