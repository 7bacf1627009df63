using System.ComponentModel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// What a part of an operation has found, or the answer that ends the operation instead. A refusal is a value and no
/// exception: missing files are asked for all the time, and to unwind a few async methods costs a fifth of a `stat`.
/// </summary>
/// <param name="Value">Only if there is no end.</param>
/// <param name="End">Mostly a refusal. Null: the operation goes on.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Result<T>(T Value, IFinal? End)
{
    public Result(IFinal end)
        : this(default!, end) { }

    public static implicit operator Result<T>(T value) => new(value, null);

    public static implicit operator Result<T>(Refused refused) => new(refused);
}
